/// A service, a job or a grant, with its name. The store keeps all three as a `Service`, and their runs as tasks.
package struct Workload: Hashable, Comparable, Sendable, CustomStringConvertible {
    package enum Kind: String, Sendable {
        /// Keeps programs running.
        case service
        /// Runs programs to their end.
        case job
        /// Holds folders for programs that Conclave did not start.
        case grant
    }

    package let kind: Kind
    /// As the user gave it.
    package let name: String

    package init(_ kind: Kind, _ name: String) {
        self.kind = kind
        self.name = name
    }

    /// The command that manages the workload, and the word for it in messages: jobs are managed as services.
    package var noun: String {
        switch kind {
        case .service, .job: "service"
        case .grant: "grant"
        }
    }

    /// `service web` or `grant db`.
    package var description: String { "\(noun) \(name)" }

    package static func < (left: Self, right: Self) -> Bool { left.storedName < right.storedName }
}

// MARK: - The name on disk and on the wire

extension Workload {
    /// No service's name has a colon, so this gives grants a name space of their own.
    fileprivate static let grantPrefix = "grant:"

    /// The name among services, jobs and grants together.
    package var storedName: String {
        switch kind {
        case .service, .job: name
        case .grant: Self.grantPrefix + name
        }
    }

    /// For messages that carry only a stored name. That does not tell a job from a service.
    package init(storedName: String) {
        let isGrant = storedName.utf8.starts(with: Self.grantPrefix.utf8)
        self.init(
            isGrant ? .grant : .service, isGrant ? String(storedName.dropFirst(Self.grantPrefix.count)) : storedName)
    }
}

extension ServiceSpec {
    package var kind: Workload.Kind { task?.grant != nil ? .grant : job != nil ? .job : .service }
    package var workload: Workload { Workload(kind, name) }
}

extension Service {
    package var kind: Workload.Kind { spec?.kind ?? .service }
    package var workload: Workload { spec?.workload ?? Workload(.service, "") }
}

extension StoredTask {
    /// Also known for a task without its spec.
    package var kind: Workload.Kind {
        serviceName.utf8.starts(with: Workload.grantPrefix.utf8) ? .grant : jobIteration > 0 ? .job : .service
    }

    package var workload: Workload { Workload(kind, Workload(storedName: serviceName).name) }
}

extension [Workload] {
    /// `service`, `grants` or `services and grants`, and the names as they follow that word.
    package var nounAndNames: (noun: String, names: [String]) {
        guard Set(map(\.noun)).count < 2 else { return ("services and grants", map(\.storedName)) }
        return ((first?.noun ?? "service") + (count == 1 ? "" : "s"), map(\.name))
    }
}
