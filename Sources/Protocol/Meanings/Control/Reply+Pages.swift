import Model

extension PageID {
    /// The start of every list.
    package static var first: PageID { PageID(high: 0, low: 1) }
}

extension Reply {
    /// Merges the pages of a list into one reply, in the list's order; any other reply stays as it is.
    ///
    /// Lists are paged in ID order, so that a manager never sorts all objects for one page. Objects that `operation`
    /// names keep the order of its references.
    package init(pages: [Reply], of operation: Operation?) {
        self = pages.last ?? Reply()
        let more = pages.dropFirst().map(\.result)
        func sort<Row>(_ rows: inout [Row], by name: (Row) -> String?) {
            guard operation?.namesObjects != true else { return }
            let names = rows.map { NaturalKey(name($0) ?? "") }
            rows = names.indices.sorted { names[$0] < names[$1] }.map { rows[$0] }
        }
        switch pages.first?.result {
        case .nodes(var list)?:
            for case .nodes(let page)? in more { list.nodes += page.nodes }
            sort(&list.nodes) { $0.node?.name }
            result = .nodes(list)
        case .secrets(var list)?:
            for case .secrets(let page)? in more { list.secrets += page.secrets }
            sort(&list.secrets) { $0.secret?.spec?.name }
            result = .secrets(list)
        case .configs(var list)?:
            for case .configs(let page)? in more { list.configs += page.configs }
            sort(&list.configs) { $0.config?.spec?.name }
            result = .configs(list)
        case .services(var list)?:
            for case .services(let page)? in more { list.services += page.services }
            sort(&list.services) { $0.service?.spec?.name }
            result = .services(list)
        case .tasks(var list)?:
            for case .tasks(let page)? in more { list.tasks += page.tasks }
            // Tasks are too large to be copied for each comparison.
            let ranks = list.tasks.map { TaskRank($0.task ?? StoredTask()) }
            list.tasks = ranks.indices.sorted { ranks[$0] < ranks[$1] }.map { list.tasks[$0] }
            result = .tasks(list)
        case .rollouts(var list)?:
            for case .rollouts(let page)? in more { list.rollouts += page.rollouts }
            if operation?.namesObjects != true { list.rollouts.sort { $0.begun > $1.begun } }
            result = .rollouts(list)
        case .networks(var list)?:
            for case .networks(let page)? in more { list.networks += page.networks }
            sort(&list.networks) { $0.network?.name }
            result = .networks(list)
        case .volumes(var list)?:
            for case .volumes(let page)? in more { list.volumes += page.volumes }
            sort(&list.volumes) { $0.name }
            result = .volumes(list)
        case .users(var list)?:
            for case .users(let page)? in more { list.users += page.users }
            sort(&list.users) { $0.user?.name }
            result = .users(list)
        case .stacks(var list)?:
            for case .stacks(let page)? in more { list.stacks += page.stacks }
            sort(&list.stacks) { $0.name }
            result = .stacks(list)
        case .report(var report)?:
            for case .report(let page)? in more { report.secrets += page.secrets }
            sort(&report.secrets) { $0.name }
            result = .report(report)
        case .status?, .readers?, .token?, .joined?, .folder?, .events?, .preview?, .audit?, nil: break
        }
    }
}

/// Orders tasks by service and position, then newest first.
private struct TaskRank: Comparable {
    let serviceName: String
    let slot: UInt64
    let boundNode: NodeID
    let volume: String
    let created: Timestamp
    let id: TaskID

    init(_ task: StoredTask) {
        serviceName = task.serviceName
        slot = task.slot
        boundNode = task.boundNode
        volume = task.volume
        created = task.meta?.created ?? .zero
        id = task.id
    }

    static func < (left: Self, right: Self) -> Bool {
        if left.serviceName != right.serviceName { return left.serviceName.precedesNaturally(right.serviceName) }
        if left.slot != right.slot { return left.slot < right.slot }
        if left.boundNode != right.boundNode { return left.boundNode < right.boundNode }
        if left.volume != right.volume { return left.volume.precedesNaturally(right.volume) }
        return (left.created, left.id) > (right.created, right.id)
    }
}

extension Reply {
    /// A reply that refuses the request.
    package init(failure: Failure) {
        self.init()
        self.failure = failure.bounded
    }
}

extension ShownRollout {
    fileprivate var begun: Index { rollout?.meta?.specRevision ?? .zero }
}
