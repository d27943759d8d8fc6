import Glibc

/// The command line options.
struct Options {
    static let help = """
        Usage: Tools/torture [OPTIONS]

        Real managers, each on a host and a disk of its own, under full load. Meanwhile they are killed, stopped, cut
        off, restarted and replaced, and their disks fill up, fail and forget. In the end all is healed, all managers
        must agree, and every answer that a client got must hold. Needs root.

          --minutes N     of faults (default 5)
          --seed N        of the load and the faults (default: random)
          --managers N    1 to 5 (default 3)
          --clients N     with one request under way each (default 32)
          --kills N       instead of faults, kill all managers at once N times
          --restarts N    instead of faults, restart all managers cleanly N times, after many writes
          --writes N      before the first of these restarts (default 100000)
          --only NAMES    only these faults, such as kill,damage
          --daemon PATH   another conclaved than the one beside this program
          --dir PATH      where the managers' folders are made (default /tmp)
          --help          this text

        """

    enum Mode {
        case weather(minutes: Int)
        case kills(Int)
        case restarts(Int)
    }

    private(set) var mode = Mode.weather(minutes: 5)
    private(set) var seed = UInt64.random(in: 1..<1_000_000)
    private(set) var managers = 3
    private(set) var clients = 32
    private(set) var writes = 100_000
    private(set) var harms = Harm.allCases
    private(set) var daemon = "\(program[..<(program.lastIndex(of: "/") ?? program.startIndex)])/conclaved"
    private(set) var parent = "/tmp"

    /// This program's own path.
    static let program: String = {
        var path = [CChar](repeating: 0, count: 4096)
        let count = unsafe readlink("/proc/self/exe", &path, path.count)
        return String(decoding: path.prefix(max(0, count)).map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }()

    /// The arguments that repeat this run.
    var words: String {
        var words = "--seed \(seed) --managers \(managers) --clients \(clients)"
        switch mode {
        case .weather(let minutes): words += " --minutes \(minutes)"
        case .kills(let count): words += " --kills \(count)"
        case .restarts(let count): words += " --restarts \(count) --writes \(writes)"
        }
        if harms.count < Harm.allCases.count { words += " --only \(harms.map(\.rawValue).joined(separator: ","))" }
        return words
    }

    /// Returns `nil` if the arguments are invalid, or ask for help.
    init?(_ words: [String]) {
        var rest = words[...]
        while let word = rest.popFirst() {
            guard let value = rest.popFirst() else { return nil }
            switch word {
            case "--daemon": daemon = value
            case "--dir": parent = value
            case "--only":
                harms = value.split(separator: ",").compactMap { Harm(rawValue: String($0)) }
                guard !harms.isEmpty, harms.count == value.split(separator: ",").count else { return nil }
            default:
                guard let number = UInt64(value), (1...1_000_000_000).contains(number) else { return nil }
                switch word {
                case "--minutes": mode = .weather(minutes: Int(number))
                case "--seed": seed = number
                case "--managers" where number <= 5: managers = Int(number)
                case "--clients" where number <= 100: clients = Int(number)
                case "--kills": mode = .kills(Int(number))
                case "--restarts": mode = .restarts(Int(number))
                case "--writes": writes = Int(number)
                default: return nil
                }
            }
        }
    }
}
