import Meanings
import Model
import Text

/// Docker's volume plugin protocol, which Podman speaks too: a volume stands for a grant's folder.
///
/// Only a mount waits for the daemon. An engine also asks about other drivers' volumes, and Docker forgets a volume that
/// is denied once, so everything else is answered from memory. Mounts are not counted: engines repeat them and lose
/// unmounts, so the daemon looks at the containers itself.
package struct VolumeDriver {
    /// The work that an engine's call needs.
    package enum Effect: Equatable {
        case answer(PluginAnswer)
        /// Write the volume's grant to the disk, or with `nil` remove it; then `volumeStored` gives the answer.
        case store(volume: String, grant: String?)
        /// Ask the daemon for the folder; then `folderClaimed` gives the answer.
        case claim(GrantPosition)
        /// Answer at once, and tell the daemon that a consumer may have gone.
        case release(GrantPosition, PluginAnswer)
    }

    /// A call has a name, an ID and a few options.
    package static let callBytes = 16 << 10

    /// Each volume's grant, which need not exist.
    package private(set) var grants: [String: String]
    /// Where each volume was last mounted from.
    private var paths: [String: String] = [:]

    package init(grants: [String: String] = [:]) { self.grants = grants }

    package func decide(path: String, body: [UInt8]) -> Effect {
        do throws(Failure) {
            switch path {
            case "/Plugin.Activate": return .answer(PluginAnswer(["Implements": ["VolumeDriver"]]))
            case "/VolumeDriver.Capabilities": return .answer(PluginAnswer(["Capabilities": ["Scope": "local"]]))
            case "/VolumeDriver.List":
                return .answer(PluginAnswer(["Volumes": .array(grants.keys.sorted().map(describe))]))
            case "/VolumeDriver.Create": return try createVolume(Call(body))
            case "/VolumeDriver.Get":
                return .answer(PluginAnswer(["Volume": describe(try folder(of: Call(body)).volume)]))
            case "/VolumeDriver.Path":
                return .answer(PluginAnswer(["Mountpoint": .string(paths[try folder(of: Call(body)).volume] ?? "")]))
            case "/VolumeDriver.Mount": return try mountVolume(Call(body))
            case "/VolumeDriver.Unmount":
                let call = try Call(body)
                return (try? folder(of: call)).map { .release($0, PluginAnswer([:])) } ?? .answer(PluginAnswer([:]))
            case "/VolumeDriver.Remove":
                let call = try Call(body)
                return grants[call.volume] == nil ? .answer(PluginAnswer([:])) : .store(volume: call.volume, grant: nil)
            default:
                return .answer(PluginAnswer(refusing: Failure(.notFound, "this is a volume plugin only"), status: 404))
            }
        } catch {
            return .answer(PluginAnswer(refusing: error))
        }
    }

    /// - Parameter error: why the disk refused.
    package mutating func volumeStored(_ volume: String, grant: String?, error: String?) -> PluginAnswer {
        if let error {
            return PluginAnswer(refusing: Failure(.unspecified, "the volume can't be recorded", why: error))
        }
        grants[volume] = grant
        paths[volume] = nil
        return PluginAnswer([:])
    }

    package mutating func folderClaimed(_ folder: GrantPosition, _ result: Result<String, Failure>) -> PluginAnswer {
        do throws(Failure) {
            let path = try result.get()
            guard path.hasPrefix("/") else { throw Failure(.unspecified, "the daemon has named no folder") }
            if grants[folder.volume] == folder.grant { paths[folder.volume] = path }
            return PluginAnswer(["Mountpoint": .string(path)])
        } catch {
            var failure = error
            if failure.code == .notFound, folder.grant == folder.volume {
                // Compose and stacks put their own name before a volume's.
                failure.advice +=
                    (failure.advice.isEmpty ? "" : ", or ") + "create the volume again with the option grant=NAME"
            }
            return PluginAnswer(refusing: failure, mark: GrantedFolder.refusalMark(of: folder.grant))
        }
    }
}

// MARK: - Calls

extension VolumeDriver {
    private struct Call {
        let volume: String
        let options: JSONObject

        init(_ body: [UInt8]) throws(Failure) {
            guard let json = try? JSON.read(body, limits: JSONLimits(bytes: VolumeDriver.callBytes, depth: 4)),
                let name = json["Name"]?.string, !name.isEmpty
            else { throw Failure(.invalid, "the call names no volume") }
            // Before any lookup, since a name that is not ASCII may compare equal to one that is.
            try GrantPosition(grant: "any", volume: name).checkNames()
            volume = name
            options = json["Opts"]?.object ?? JSONObject()
        }
    }

    private func createVolume(_ call: Call) throws(Failure) -> Effect {
        if let other = call.options.keys.first(where: { $0 != "grant" }) {
            throw Failure(
                .invalid, "unknown option \"\(other.prefix(40))\"",
                why: "the grant says which files there are, and whose",
                try: "only the option grant=NAME")
        }
        let named = call.options["grant"].map { $0.string ?? "" }
        if let grant = grants[call.volume] {
            guard named == nil || named == grant else {
                throw Failure(
                    .conflict, "volume \(call.volume) stands for grant \(grant)", try: "remove the volume first")
            }
            return .answer(PluginAnswer([:]))
        }
        let folder = GrantPosition(grant: named ?? call.volume, volume: call.volume)
        do throws(Failure) { try folder.checkNames() } catch {
            throw named != nil
                ? error : Failure(.invalid, "the volume's name can't be a grant's", try: "the option grant=NAME")
        }
        return .store(volume: folder.volume, grant: folder.grant)
    }

    private func mountVolume(_ call: Call) throws(Failure) -> Effect {
        let folder = try folder(of: call)
        guard (try? folder.checkNames()) != nil else {
            throw Failure(
                .integrity, "the record of volume \(call.volume) is damaged",
                try: "remove the volume, and create it again")
        }
        return .claim(folder)
    }

    private func folder(of call: Call) throws(Failure) -> GrantPosition {
        guard let grant = grants[call.volume] else { throw Failure(.notFound, "no such volume") }
        return GrantPosition(grant: grant, volume: call.volume)
    }

    private func describe(_ volume: String) -> JSON {
        [
            "Name": .string(volume), "Mountpoint": .string(paths[volume] ?? ""),
            "Status": ["Grant": .string(grants[volume] ?? "")],
        ]
    }
}
