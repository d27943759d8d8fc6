import CommandLine
import DriverContract
import Model
import Wire

/// The options that say where a secret's values come from, and when.
enum RotationFlags {
    /// Certificates, tokens and their signing keys have commands and options of their own.
    private static let offeredDrivers = DriverTraits.shipped.filter { !$0.value.placesOrders && !$0.value.holdsKey }
        .keys.sorted()

    static let create: [Flag] = [
        Flag.text(
            "driver", "d", "name",
            "Program on the managers that supplies the secret's values, such as vault, aws or postgres"
        )
        .offering([.words(offeredDrivers)]),
        .list("driver-opt", nil, "key=value", "Option for the driver; pass passwords with --seed instead"),
        .list("hook-opt", nil, "key=value", "Option for the hooks; pass passwords with --seed instead"),
        .list(
            "seed", nil, "name=secret",
            """
            Give the driver or the hooks the value of another SECRET as the file NAME, such as an administrator's \
            password
            """),
        .list(
            "with", nil, "field=secret",
            "Store another FIELD of the driver's output, such as username, in a SECRET of its own"),
        .text(
            "rotate-every", nil, "schedule",
            """
            When to rotate the secret: an interval such as 30d, a cron expression, expiry (at two thirds of the \
            version's life) or never
            """),
    ]

    static let update: [Flag] =
        create + [
            .list("driver-opt-rm", nil, "key", "Remove a driver option by its key"),
            .list("hook-opt-rm", nil, "key", "Remove a hook option by its key"),
            .list("seed-rm", nil, "name", "Remove a seed by its name"),
        ]

    static func areGiven(_ session: Session) -> Bool { update.contains { session.parsed.isGiven($0.name) } }

    /// Applies the options that are given to a spec that has its hooks already; the rest is unchanged.
    ///
    /// - Parameter storesPace: whether the options of a rollout are meant for all rotations.
    static func applyFlags(to spec: inout SecretSpec, storesPace: Bool, _ session: Session) throws(Failure) {
        let parsed = session.parsed
        var rotation = spec.rotation ?? RotationSpec()
        if let name = parsed.text("driver"), name != spec.driver?.name ?? "" {
            spec.driver = name.isEmpty ? nil : Driver { $0.name = name }
            if name.isEmpty { rotation = RotationSpec() }
        }
        if spec.hook.isEmpty { rotation.hookOptions = [:] }
        if spec.hook.isEmpty, spec.driver == nil { rotation.seeds = [:] }
        let options = try changed(spec.driver?.options ?? [:], by: "driver-opt", "KEY=VALUE", session)
        guard spec.driver != nil || options.isEmpty else { throw Failure(.invalid, "--driver-opt needs a --driver") }
        spec.driver?.options = options
        rotation.hookOptions = try changed(rotation.hookOptions, by: "hook-opt", "KEY=VALUE", session)
        rotation.seeds = try changed(rotation.seeds, by: "seed", "NAME=SECRET", session)
        rotation.members = try changed(rotation.members, by: "with", "FIELD=SECRET", session)
        rotation.schedule = parsed.text("rotate-every") ?? rotation.schedule
        if storesPace, RolloutFlags.hasPace(session) {
            rotation.rollout = try RolloutFlags.rolloutSpec(session, over: rotation.rollout)
            rotation.rollout?.stage = false
        }
        if spec.rotation != nil || rotation != RotationSpec() { spec.rotation = rotation }
        guard
            spec.driver == nil
                || parsed.arguments.count == 1 && !["generate", "from-command"].contains(where: parsed.isGiven)
        else {
            throw Failure(
                .invalid, "When using secret driver secret data must be empty",
                why: "a driver gives secret \(spec.name) its values")
        }
        if spec.driver != nil, let flag = ["expires", "note", "stage"].first(where: parsed.isGiven) {
            throw Failure(.invalid, "--\(flag) can't be combined with a driver's settings")
        }
    }

    private static func changed(_ old: StringMap, by flag: String, _ shape: String, _ session: Session) throws(Failure)
        -> StringMap
    {
        var map = old
        for key in session.parsed.list("\(flag)-rm") {
            guard old[key] != nil else { throw session.invalid(key, "\(flag)-rm", "the secret has none of that name") }
            map[key] = nil
        }
        let words = session.parsed.list(flag)
        // The word is not repeated: it may be a value that was given here by mistake.
        guard words.allSatisfy({ $0.contains("=") }) else { throw Failure(.invalid, "--\(flag) takes \(shape)") }
        for (key, value) in session.labels(words).pairs { map[key] = value }
        return map
    }
}
