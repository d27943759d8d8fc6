import Model
import Text
import Wire

/// Why specs of a stack reach beyond what it is allowed, and the least that would admit them.
///
/// A refused deployer should learn in one answer what to ask an administrator for. So the violations of several objects
/// are joined, and the advice is one command, such as `conclave stack allow shop --port 443`. Since `--root` gives away
/// the whole cluster, the advice is a change of the spec wherever that would do without it.
package struct Violation {
    /// The causes in words, such as `service shop_web needs --port 443`.
    private var sentences: [String]
    package private(set) var missing: [Allowance]
    /// The changes after which no part needs `--root`; `nil`: one part is meant to control the host.
    private var edits: [String]? = []
    /// What is missing after those changes.
    private var narrowed: [Allowance]
    private var hasSocket = false
    /// What to do where no allowance helps.
    private var remedy: String?

    /// - Parameter remedy: what to do instead of allowing `missing`.
    init(_ sentence: String, missing: [Allowance] = [], remedy: String? = nil) {
        sentences = [sentence]
        self.missing = missing
        narrowed = missing
        self.remedy = remedy
        if missing.contains(.root) { edits = nil }
    }

    /// The violation of one object, such as `service shop_web`; `nil`: nothing is missing.
    ///
    /// - Parameter condition: follows the object's name.
    package init?(
        of object: String, _ condition: String = "", missing: [Allowance], causes: @autoclosure () -> [RootCause] = []
    ) {
        guard !missing.isEmpty else { return nil }
        let causes = missing.contains(.root) ? causes() : []
        // A cause without a way around it is the one that decides.
        let words = (causes.filter { $0.edit == nil } + causes.filter { $0.edit != nil }).map(\.words).distinct
        let flags = missing.filter { $0.kind != .root }.flags.prefix(bytes: 200).printable
        let root = "--root" + (words.isEmpty ? "" : " for \(Self.abridged(words.map(\.printable), ", ", bytes: 200))")
        let needs = [missing.contains(.root) ? root : "", flags].filter { !$0.isEmpty }.joined(separator: ", and ")
        self.init("\(object)\(condition) needs \(needs)", missing: missing)
        hasSocket = causes.contains { $0.words == RootCause.socket && $0.edit == nil }
        guard !causes.isEmpty, causes.allSatisfy({ $0.edit != nil }) else { return }
        edits = causes.compactMap(\.edit).distinct.map { "in \(object), \($0.prefix(bytes: 200).printable)" }
        narrowed = missing.filter { $0.kind != .root } + causes.flatMap(\.needs)
    }

    /// Joins the violations of several objects; `nil`: there are none.
    package static func joined(_ all: [Violation?]) -> Violation? {
        let all = all.compactMap(\.self).enumerated().sorted {
            ($0.element.rank, $0.offset) < ($1.element.rank, $1.offset)
        }
        .map(\.element)
        guard var joined = all.first else { return nil }
        for next in all.dropFirst() {
            joined.sentences += next.sentences
            joined.missing += next.missing
            joined.narrowed += next.narrowed
            joined.edits = joined.edits.flatMap { own in next.edits.map { own + $0 } }
            joined.hasSocket = joined.hasSocket || next.hasSocket
        }
        return joined
    }

    /// The hardest causes are told first, so that they are never among those that are only counted.
    private var rank: Int { remedy != nil ? 0 : edits == nil ? 1 : missing.contains(.root) ? 2 : 3 }

    package var text: String { Self.abridged(sentences.distinct, "; ", bytes: 600, atMost: 3) }

    /// The causes, and what `--root` would mean.
    package var explanation: String {
        guard remedy == nil, missing.contains(.root) else { return text }
        return "\(text). With --root, the stack's deployers are root on every node, and can read every secret"
            + (hasSocket
                ? "; a program that only reads the cluster can have x-conclave-docker-api: discover instead" : "")
    }

    /// Whether the tasks have only more addresses than allowed, so that their logs show nothing of other stacks.
    var keepsLogs: Bool { remedy == nil && missing.allSatisfy { [.port, .subnet].contains($0.kind) } }

    /// What to do, with a command that is accepted and suffices.
    ///
    /// - Parameters:
    ///   - lead: comes before the command.
    ///   - mayNameAbsent: whether the secrets and configs may not exist yet. The advice then begins with their creation,
    ///     whether or not they exist, since the user must not learn that.
    package func advice(for stack: String, lead: String = "", mayNameAbsent: Bool = false) -> String {
        if let remedy { return remedy }
        func creation(for allowance: Allowance) -> String {
            guard mayNameAbsent, let command = allowance.creationCommand else { return "" }
            return "\(command) (unless it exists), then "
        }
        func command(_ allowances: [Allowance], bytes: Int) -> String {
            let needed = allowances.withPortRanges
            let all = needed.map { creation(for: $0) + $0.flag }.distinct
            let flags = needed.map(\.flag).distinct.prefix(all.firstThatFit(bytes: bytes, separator: " ").count)
            let creations = needed.filter { flags.contains($0.flag) }.map(creation).distinct.joined()
            return (flags.count < all.count ? "as the first of several steps, " : "")
                + "\(lead)\(creations)conclave stack allow \(stack.shellWord) \(flags.joined(separator: " "))"
        }
        guard let edits else { return command([.root], bytes: 0) }
        guard !edits.isEmpty else { return command(narrowed, bytes: 800) }
        return "nothing short of --root admits it as it is, so change it: "
            + Self.abridged(edits.distinct, "; ", bytes: 450)
            + (narrowed.isEmpty ? "" : "; then " + command(narrowed, bytes: 320))
    }

    /// The first texts that fit, and the number of the others.
    private static func abridged(_ texts: [String], _ separator: String, bytes: Int, atMost: Int = .max) -> String {
        let shown = texts.firstThatFit(bytes: bytes, separator: separator).prefix(atMost)
        let more = shown.count < texts.count ? ["and \(texts.count - shown.count) more"] : []
        return (shown.map { $0.prefix(bytes: bytes) } + more).joined(separator: separator)
    }
}

extension [String] {
    /// Each text once, in order.
    package var distinct: [String] {
        var seen: Set<String> = []
        return filter { seen.insert($0).inserted }
    }

    /// The leading texts that fit into `bytes` with a separator after each. The first is taken however long it is.
    fileprivate func firstThatFit(bytes: Int, separator: String) -> ArraySlice<String> {
        var room = bytes
        return prefix { text in
            room -= text.utf8.count + separator.utf8.count
            return room >= 0 || text == first
        }
    }
}

extension Allowance {
    /// The command that creates the secret or config; `nil`: the allowance is for something that need not exist.
    package var creationCommand: String? {
        [.secret, .config].contains(kind) ? "conclave \(kind.word) create \(value.shellWord) FILE" : nil
    }
}

extension [Allowance] {
    /// Three or more ports in a row become one range.
    fileprivate var withPortRanges: [Allowance] {
        var runs: [ClosedRange<UInt32>] = []
        for port in Set(filter { $0.kind == .port }.compactMap { UInt32($0.value) }).sorted() {
            if let last = runs.last, last.upperBound + 1 == port {
                runs[runs.count - 1] = last.lowerBound...port
            } else {
                runs.append(port...port)
            }
        }
        return map { allowance in
            guard allowance.kind == .port, let port = UInt32(allowance.value),
                let run = runs.first(where: { $0.contains(port) }), run.count > 2
            else { return allowance }
            return Allowance(.port, "\(run.lowerBound)-\(run.upperBound)")
        }
    }
}
