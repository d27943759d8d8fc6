import Model

extension ProblemObject {
    package static let cluster = ProblemObject("cluster", "", id: "")

    package static func node(_ name: String, _ id: NodeID) -> Self {
        Self("node", name, id: id == .none ? "" : id.description)
    }

    package init(_ service: Service) {
        self.init(service.kind.rawValue, service.workload.name, id: service.id.description)
    }

    package init(_ object: some Versioned) {
        self.init(object.source.kind, object.name, id: object.source.idText)
    }
}
