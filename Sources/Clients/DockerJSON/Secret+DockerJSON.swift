import Model
import Text
import Wire

extension ShownSecret {
    /// The secret in detail, with Docker's field names where they exist; never a value.
    package var dockerJSON: JSON {
        let secret = secret ?? Secret()
        var object = JSONObject(id: secret.id.description, meta: secret.meta)
        var spec: JSONObject = [
            "Name": .string(secret.spec?.name ?? ""), "Labels": (secret.spec?.labels ?? StringMap()).dockerJSON,
        ]
        if let driver = secret.spec?.driver {
            spec["Driver"] = ["Name": .string(driver.name), "Options": driver.options.dockerJSON]
        }
        if let templating = secret.spec?.templating { spec["Templating"] = ["Name": .string(templating.name)] }
        if !secret.hook.isEmpty { spec["Hook"] = .string(secret.hook) }
        if let rotation = secret.spec?.rotation { spec["Rotation"] = rotation.dockerJSON }
        object["Spec"] = .object(spec)
        object.addVersions(of: secret, current: current, holding: holding, using: using, rollout)
        object["ExposedTo"] = .array(exposures.map(\.dockerJSON))
        object["Services"] = services.dockerJSON
        object.addRotation(of: secret, seedOf: seedOf)
        return .object(object)
    }
}
