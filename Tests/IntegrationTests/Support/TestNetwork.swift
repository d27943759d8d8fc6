import DaemonTools
import Foundation

typealias TestNetwork = NetworkHosts<any Error>

extension NetworkHosts where E == any Error {
    convenience init(hosts count: Int, subnet: String = "10.213.0") throws {
        let prefix = "cnclt-\(UUID().uuidString.prefix(6).lowercased())"
        try self.init(prefix, subnet: subnet, count: count) { words in
            let finished = try run("/usr/sbin/ip", words)
            guard finished.code == 0 else { throw TestFailure("ip \(words.joined(separator: " ")): \(finished.all)") }
        }
    }
}
