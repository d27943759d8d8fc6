import Bytes
import Logging
import Model
import Platform
import Schedules
import Text

/// The time zones of this host's package tzdata, for the schedules of jobs.
///
/// A file has a few KiB, and is read on the loop at most once a minute. So an update of the package needs no restart.
final class ZoneFiles: ZoneDatabase {
    private let environment: any Environment
    private let logger: Logger
    /// Only zones that exist, so that no request can fill it.
    private var known: [String: (rules: ZoneRules, until: Moment)] = [:]
    private var silentUntil: Moment?

    private static let folder = "/usr/share/zoneinfo"
    private static let lifetime = Duration.seconds(60)

    init(_ environment: any Environment, logger: Logger) {
        self.environment = environment
        self.logger = logger
    }

    func rules(of name: String) throws(TextError) -> ZoneRules {
        let now = environment.time.now
        if let zone = known[name], now < zone.until { return zone.rules }
        do throws(TextError) {
            let rules = try ZoneRules(file: readFile(name))
            known[name] = (rules, now + Self.lifetime)
            return rules
        } catch {
            if silentUntil ?? now <= now {
                logger.warning(
                    "a schedule's time zone can't be read; jobs in that zone do not run while this manager leads",
                    ["zone": name, "error": error.description])
                silentUntil = now + Self.lifetime
            }
            throw .invalid("the leader can't use \(Self.folder)/\(name): \(error)")
        }
    }

    private func readFile(_ name: String) throws(TextError) -> [UInt8] {
        do throws(SystemError) {
            return try environment.files.read("\(Self.folder)/\(name)", limit: ZoneRules.maxFileBytes).array
        } catch {
            throw .invalid(error.detail)
        }
    }
}
