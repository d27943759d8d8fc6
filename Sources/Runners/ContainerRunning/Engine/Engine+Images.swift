import Bytes
import Containers
import HTTP
import Text

extension Engine {
    /// Describes an image, always with its settings.
    ///
    /// With containerd's store, Docker skips the download of a layer that it already has in another compression, and
    /// then describes the image as empty. It runs that image all the same, so a container shows the settings. Without
    /// them a task would lose its image's health check and volumes.
    func inspectImage(_ request: HTTPRequest, done: @escaping Answer<JSON>) {
        requestJSON(request) { [self] answer in
            guard case .success(let image) = answer, image["Os"]?.string == "", let id = image["Id"]?.string,
                let described = image.object
            else { return done(answer) }
            readSettings(ofImage: id, command: .null) { found in
                done(
                    found.map { settings in
                        var whole = described
                        whole["Config"] = .object(settings)
                        return .object(whole)
                    })
            }
        }
    }

    /// Creates a container that is never started, and removes it again.
    ///
    /// - Parameter command: stands in for that of an image which has none.
    private func readSettings(ofImage id: String, command: JSON, done: @escaping Answer<JSONObject>) {
        let body: JSON = ["Image": .string(id), "Cmd": command, "HostConfig": ["NetworkMode": "none"]]
        requestJSON(HTTPRequest(.post, "containers", "create", body: Bytes(utf8: body.text))) { [self] created in
            switch created {
            case .failure(let error) where error.status == 400 && command == .null:
                readSettings(ofImage: id, command: ["-"], done: done)
            case .failure(let error): done(.failure(error))
            case .success(let container):
                let name = container["Id"]?.string ?? ""
                requestJSON(HTTPRequest(.get, "containers", name, "json")) { [self] inspected in
                    let found = inspected.map { container in
                        var settings = container["Config"]?.object ?? JSONObject()
                        if command != .null { settings["Cmd"] = .null }
                        return settings
                    }
                    requestAction(HTTPRequest(.delete, "containers", name, query: [("v", "1")])) { _ in done(found) }
                }
            }
        }
    }
}
