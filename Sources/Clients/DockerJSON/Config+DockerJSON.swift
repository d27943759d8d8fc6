import Model
import Text
import Wire

extension ShownConfig {
    /// The config in detail, with Docker's field names where they exist; its data is in base64.
    package var dockerJSON: JSON {
        let config = config ?? Config()
        var object = JSONObject(id: config.id.description, meta: config.meta)
        var spec: JSONObject = [
            "Name": .string(config.spec?.name ?? ""), "Labels": (config.spec?.labels ?? StringMap()).dockerJSON,
            "Data": .string(Base64.text(config.data)),
        ]
        if let templating = config.spec?.templating { spec["Templating"] = ["Name": .string(templating.name)] }
        object["Spec"] = .object(spec)
        object.addVersions(of: config, current: current, holding: holding, using: using, rollout)
        object["Services"] = services.dockerJSON
        return .object(object)
    }
}
