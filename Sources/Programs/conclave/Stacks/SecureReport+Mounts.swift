import Compose
import Model
import Text

extension SecureReport {
    /// Names the mounted files that still have a moved value, with the edit that makes each a template.
    func showMountedCopies() {
        let written = secured.moved.filter(\.isWritten)
        guard !written.isEmpty else { return }
        let context = files.reader.context
        let own = files.files.map(\.name) + secured.writtenLocations.map(\.file)
        for file in MountedFiles(of: secured.found.definition.services, skipping: Set(own.map(context.absolute))).all {
            let copies = written.compactMap { credential in
                PlainCopies.line(of: credential.value, in: file.text).map { (line: $0, credential: credential) }
            }
            guard let first = copies.first else { continue }
            let name = files.shortName(file.path)
            let service = secured.found.key(of: file.service)
            session.print(
                "Still in plain text: \(name):\(first.line), which \(service) mounts, has "
                    + "\(copies.map { $0.credential.names[0] }.joined(separator: " and ").printable). "
                    + "To make it a template:")
            // The secure file has the secret's own key.
            let keys = copies.map { "stored_\($0.credential.key)" }
            for (copy, key) in zip(copies, keys) {
                session.print("    in \(name):\(copy.line), write {{secret \"\(key)\"}} for the value")
            }
            let config = String(name.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" }.suffix(24))
            let declared = zip(copies, keys).map {
                "\($1): {external: true, name: \(SecuredStack.secretName($0.credential.key, in: context.stack))}"
            }
            let path = name.hasPrefix("/") ? name : "./\(name)"
            session.print(
                "    in \(service), remove any mount of that file alone, and add:\n"
                    + "        configs: [{source: config_\(config), target: \(JSON(file.target.printable).text)}]\n"
                    + "        secrets: [\(keys.joined(separator: ", "))]\n"
                    + "    at the top level, add:\n"
                    + "        configs: {config_\(config): {file: \(JSON(path).text), template_driver: golang}}\n"
                    + "        secrets: {\(declared.joined(separator: ", "))}")
        }
    }
}
