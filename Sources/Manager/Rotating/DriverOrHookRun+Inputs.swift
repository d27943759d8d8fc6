import DriverContract
import Meanings
import Model
import Queries
import SharedRules
import Store
import Text
import Wire

// The files and variables that a run gives its program.

extension DriverOrHookRun {
    /// The values that the program finds as files: its seeds, the other values of the secret's set (except for
    /// `obtain`), and the values that its server should accept.
    package func files(in store: ReplicatedStore) -> [File] {
        let seeds = zip(seedNames.pairs, seeds).map { ("secrets/\($0.key)", $1) }
        let values = zip(fields, store.members(of: secret)).map {
            ("values/\($0)", SourceVersion($1.source, call.version))
        }
        let valid = validVersions.map { ("valid/\($0.number)", SourceVersion(secret.source, $0.number)) }
        let issuer = authority.map {
            [("valid/\(CertificateContract.issuerFile)", SourceVersion($0.source, $0.authority?.issuer ?? 0))]
        }
        return (seeds + values + valid + (issuer ?? [])).compactMap { path, wanted in
            store.secret(wanted.secretID)?[version: wanted.version].map {
                File(path: path, secret: wanted.secretID, version: $0)
            }
        } + [serviceToken?.key].compactMap(\.self)
    }

    /// The program's variables, as `NAME=value`.
    ///
    /// - Parameter handle: the handle of a credential that belongs to no version, if the run is to retire one.
    package func environment(handle: String? = nil) -> [String] {
        let version = secret[version: call.program == .obtain ? secret.completed : call.version]
        let options = program.options.pairs
        let fixed: [String] = [
            "CONCLAVE_SECRET=\(secret.name)", "CONCLAVE_SECRET_ID=\(secret.id)", "CONCLAVE_VERSION=\(call.version)",
            "CONCLAVE_IDEMPOTENCY_KEY=\(call.idempotencyKey)",
            "CONCLAVE_HANDLE=\(handle ?? version?.obtained?.handle ?? "")",
            "CONCLAVE_SCHEDULE=\(secret.rotationSpec.schedule)", "CONCLAVE_FIELDS=\(fields.joined(separator: " "))",
            "CONCLAVE_OPTIONS=\(options.map(\.key).joined(separator: " "))",
            "CONCLAVE_FAILURES=\(secret.rotation?.failures ?? 0)",
        ]
        let services = servers.map { "\($0.bound.host)=\($0.tasks.map(\.address).joined(separator: ","))" }
        let handles = validVersions.map { "\($0.number) \($0.obtained?.handle ?? "")" }
        let lists = [
            "CONCLAVE_SERVICES=\(services.joined(separator: " "))",
            "CONCLAVE_HANDLES=\(handles.joined(separator: "\n"))",
        ]
        let namesVariable =
            namesInUse.isEmpty ? [] : ["\(CertificateContract.namesInUse)=\(namesInUse.joined(separator: " "))"]
        let certified = authority.map {
            [
                "\(CertificateContract.bundle)=\($0.bundle)",
                "\(CertificateContract.identity)=\(secret.identity(in: cluster))",
            ]
        }
        var rare = namesVariable + (certified ?? []) + (serviceToken?.environment ?? [])
        if let registry = secret.spec?.labels[SecretSpec.registryLabel] {
            rare.append("\(StoreContract.registry)=\(registry.printable)")
        }
        if !optionalMembers.isEmpty {
            rare.append("\(StoreContract.optionalFields)=\(optionalMembers.map(\.field).joined(separator: " "))")
        }
        if call.program == .trial { rare.append("\(LoginContract.onlyTries)=yes") }
        if loginTry?.remakes == true { rare.append("\(LoginContract.remakes)=yes") }
        if call.program == .check, isAsked, secret.driverTraits.rotatesLogins {
            rare.append("\(LoginContract.listsOthers)=yes")
        }
        if readsStore || secret.driverTraits.rotatesLogins,
            !secret.versions.contains(where: { $0.obtained?.driver?.name == program.name })
        {
            rare.append("\(StoreContract.isNew)=yes")
        }
        if closedHosts != nil { rare.append("\(StoreContract.avoidsHosts)=yes") }
        if avoidsLoopback { rare.append("\(StoreContract.avoidsLoopback)=yes") }
        return fixed + lists + rare
            + options.map { "\(RotationSpec.variable(ofOption: $0.key))=\($0.value)" }
    }

    /// The versions whose values the server should accept now. A version that was made for another host is left out, so
    /// that its value is never sent to this one.
    private var validVersions: [StoredVersion] {
        // Servers that log in to each other with the retiring password need one that stays.
        let mayHandOver = call.program == .retire && secret.driverTraits.keepsUserName
        guard call.program == .check || call.program == .trial || mayHandOver || isServersOwn else { return [] }
        return secret.versions.filter { version in
            let isGivenToServer = isServersOwn && [secret.completed, inheritedVersion].contains(version.number)
            let isPreparedAtServer =
                version.credential == .prepared && version.obtained?.prepares != false
                && (version.obtained?.driver ?? program).options.hostText == program.options.hostText
            return isGivenToServer || isPreparedAtServer
        }
    }
}
