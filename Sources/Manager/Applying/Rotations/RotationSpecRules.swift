import Bytes
import Model
import SharedRules
import Wire

/// Refuses a secret's spec whose driver or hooks could never run as written, before the first rotation fails for it.
///
/// Names become folders, files and environment variables on the managers, so they must be safe and distinct. A setting
/// that nothing would use is refused too, as a likely mistake. These checks need only the spec; `RotationRules` and
/// `MemberRules` check it against other secrets.
package enum RotationSpecRules {
    static func checkSpec(_ spec: SecretSpec, earlier: EarlierRules) throws(Failure) {
        let rotation = spec.rotation ?? RotationSpec()
        if let driver = spec.driver {
            try checkDriverName(driver.name)
            if earlier.lacksDrivers {
                throw Failure(.notFound, "plugin \"\(driver.name)\" not found").because(.noSuchDriver)
            }
            guard spec.hook.isEmpty else {
                throw Failure(
                    .invalid, "a secret can have a driver or hooks, not both",
                    why: "a driver has its own prepare and retire", try: "--hook \"\" removes the hooks")
            }
            try checkOptions(driver.options)
        }
        if earlier.lacksDrivers { return }
        guard spec.driver != nil || rotation.members.isEmpty else {
            throw Failure(.invalid, "only a driver can give a set of values", try: "--driver")
        }
        guard !spec.hook.isEmpty || rotation.hookOptions.isEmpty else {
            throw Failure(.invalid, "secret \(spec.name) has options, but no hooks that would use them", try: "--hook")
        }
        guard spec.driver != nil || !spec.hook.isEmpty || rotation.seeds.isEmpty else {
            throw Failure(
                .invalid, "secret \(spec.name) has a seed, but no driver or hook that would use it",
                try: "--driver or --hook")
        }
        guard rotation.seeds.count <= StoreLimits.seeds, rotation.members.count <= StoreLimits.members else {
            throw Failure(
                .invalid, "a secret can have at most \(StoreLimits.seeds) seeds and \(StoreLimits.members) members")
        }
        try checkOptions(rotation.hookOptions)
        for pair in rotation.seeds.pairs { try checkKey(pair.key, of: "seed") }
        var names = Set([spec.name.folded] + rotation.seedNames.map(\.folded))
        for pair in rotation.members.pairs {
            try checkKey(pair.key, of: "field")
            try Names.checkName(pair.value)
            guard names.insert(pair.value.folded).inserted else {
                throw Failure(
                    .invalid, "secret \(pair.value) is named twice", try: "a secret of its own for each field")
            }
        }
    }

    package static func checkDriverName(_ name: String) throws(Failure) {
        guard !name.isEmpty else { throw Failure(.invalid, "secret driver must have a name") }
        guard isKey(name) else {
            throw Failure(
                .notFound, "plugin \(name.quoted) not found",
                why: "a driver is named by its folder in the managers' --hook-dir",
                try: "a name such as vault, not a path or an image"
            ).because(.noSuchDriver)
        }
    }

    private static func checkOptions(_ options: StringMap) throws(Failure) {
        guard Driver({ $0.options = options }).encoded().count <= StoreLimits.optionBytes else {
            throw Failure(
                .invalid, "options can have at most \(StoreLimits.optionBytes) bytes",
                try: "store a long text as a secret, and pass it with --seed")
        }
        var variables: Set<String> = []
        for (key, value) in options.pairs {
            try checkKey(key, of: "option")
            guard !value.utf8.contains(0) else { throw Failure(.invalid, "option \(key) contains a zero byte") }
            let variable = RotationSpec.variable(ofOption: key)
            guard variables.insert(variable).inserted else {
                throw Failure(.invalid, "option \(key) is given twice", why: "two options would be \(variable)")
            }
        }
    }

    private static func checkKey(_ key: String, of kind: String) throws(Failure) {
        guard !isKey(key) else { return }
        throw Failure(
            .invalid, "invalid \(kind) \(key.quoted)",
            try: "at most \(StoreLimits.nameBytes) letters, digits, '-', '_' and '.', with a letter or digit first")
    }

    /// Whether a name is safe for a file or a folder.
    static func isKey(_ key: String) -> Bool { Names.isVolume(key) && key.utf8.count <= StoreLimits.nameBytes }
}
