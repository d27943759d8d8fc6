import CommandLine
import DriverContract
import Meanings
import Model
import Text
import Wire

extension CredentialCommands {
    /// Lists the accounts that no driver has made at the servers of these secrets. Somebody who had a login with the rights
    /// for it may have made one, and no rotation would end that.
    static func listOtherLogins(atServersOf secrets: [ShownSecret], _ session: Session) {
        var listed: Set<[String]> = []
        for secret in secrets.compactMap(\.secret) where secret[version: secret.completed]?.isValidLogin == true {
            let server = "the server of \(secret.name)"
            do throws(Failure) {
                let check = try checkNow(secret.name, within: .seconds(10), session).lastCheck
                if let check, [.away, .failed, .seedRefused].contains(check.outcome) {
                    throw Failure(.unavailable, check.outcome.word)
                }
                let names = check?.otherLogins ?? []
                guard !names.isEmpty, listed.insert([secret.programOptions["host"] ?? ""] + names).inserted else {
                    continue
                }
                session.printWarning(
                    "\(server) also has logins that no driver has made: \(names.joined(separator: ", ").printable); "
                        + "remove any that you don't know")
            } catch {
                session.printWarning(
                    "\(server) has not listed its logins: \(error.message); look there for unknown ones")
            }
        }
    }
}
