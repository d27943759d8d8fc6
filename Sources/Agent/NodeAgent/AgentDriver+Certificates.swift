import Certificates
import Model
import Platform
import Worker

// MARK: - The built-in check of certificates

extension AgentDriver {
    /// Runs off the loop: a task may have megabytes of certificates.
    func checkCertificates(_ files: [ComparedFile], done: @escaping (CommandResult) -> Void) {
        let now = Int64(clamping: environment.time.wallClock.rawValue)
        environment.work.job({ CertificateCheck(files.map(CertificateCheck.File.init)).refusal(at: now) }) { refusal in
            var result = CommandResult(failure: refusal.map { Fault(text: $0.reason) })
            result.culprits = refusal?.culprits.map { files[$0].source }
            done(result)
        }
    }
}

extension CertificateCheck.File {
    fileprivate init(_ file: ComparedFile) {
        let scope: CertificateCheck.Scope = file.hasOwnCheck ? .own : file.isChecked ? .inherited : .none
        if file.isChanged {
            self.init(name: file.name, scope: scope, changingFrom: file.old?.material, to: file.new.material)
        } else {
            self.init(name: file.name, scope: scope, keeping: file.new.material)
        }
    }
}

extension PublishedFile.Content {
    fileprivate var material: KeyMaterial {
        switch self {
        case .secret(let value): KeyMaterial(value)
        case .config(let data): KeyMaterial(data)
        }
    }
}
