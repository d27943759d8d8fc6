import ManagerState
import Meanings
import Model
import Reporting
import SharedRules
import Store
import Wire

// MARK: - Lists, which may be read off the loop

extension RequestTracker {
    mutating func listPage(_ asked: OpenRequest, _ view: some RequestView) {
        keepRequest(asked, as: .listing)
        guard !isListing else { return listers.append(asked.number) }
        isListing = true
        let store = view.store
        let zones = view.zones
        let observed = view.observations
        let time = view.wallClock
        let request = asked.request
        let asker = asked.asker(view)
        let access = accessIndex(for: request, view)
        effects.append(
            .list(asked.number) {
                Result { () throws(Failure) in
                    try RequestPlanner(store, zones: zones, for: Rights.of(request.actor, in: store, at: time))
                        .readList(request, observed, asked: asker, access: access)
                }
            })
    }

    mutating func pageListed(_ number: Number, _ page: Result<Reply, Failure>, _ view: some RequestView) {
        isListing = false
        if let asked = takeRequest(number) {
            switch page {
            case .success(let page):
                if case .reportSecrets? = asked.request.operation, page.nextPage == .none { reportAccess = nil }
                answerWithPage(asked, page, view)
            case .failure(let failure): refuseRequest(asked, failure, view)
            }
        }
        // Meanwhile a client may have left, or lost its rights.
        while !isListing, !listers.isEmpty {
            guard let next = takeRequest(listers.removeFirst()), view.backlog(of: next.replyTo.channel) != nil else {
                continue
            }
            answerFromStore(next, view)
        }
    }

    /// `nil`: the request is no administrator's report. An index from before the last seconds belongs to a report that was
    /// given up.
    private mutating func accessIndex(for request: Request, _ view: some RequestView) -> AccessIndex? {
        let now = view.wallClock
        guard case .reportSecrets? = request.operation,
            (try? Rights.of(request.actor, in: view.store, at: now) == nil) == true
        else { return nil }
        let isRecent = reportAccess.map { $0.time <= now && now < $0.time.adding(milliseconds: 10_000) } == true
        if !isRecent || request.page == .first || request.page == .none {
            reportAccess = AccessIndex(view.store, at: now)
        }
        return reportAccess
    }
}
