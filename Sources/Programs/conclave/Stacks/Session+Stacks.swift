import Bytes
import CommandLine
import Meanings
import Model
import Wire

extension Session {
    /// Warns if `--label-add` or `--label-rm` names the label that has an object's stack. The cluster ignores such a
    /// change.
    func warnOfStackLabel() {
        let isNamed =
            labels(parsed.list("label-add"))[StackLabel.namespace] != nil
            || parsed.list("label-rm").contains(StackLabel.namespace)
        guard isNamed else { return }
        printWarning("the label \(StackLabel.namespace) is not changed: an object's stack is set when it is created")
    }
}

extension Session {
    /// Whether a secret has this value now. A client can't read a secret, so this asks the leader to preview an update
    /// to the value. If that would create no new version, the values are equal.
    func isValue(_ text: String, of secret: Secret) throws(Failure) -> Bool {
        let requested = ReplaceSecret {
            $0.reference = secret.id.description
            $0.value = SecretBox(text: text)
            // Nothing is changed, but the cluster would refuse even the preview of another value for a data key.
            $0.change = VersionChange { $0.force = true }
        }
        guard
            case .preview(let preview)? = try askWithoutWarnings(
                .previewChange(PreviewChange { $0.secret = requested })
            ).result
        else { throw .unexpected }
        return preview.objects.allSatisfy(\.keepsValue)
    }
}
