import Meanings
import Metrics
import Model
import Text

/// The page's lines about a secret's schedule and driver. A driver's own output is left out.
extension Overview {
    static let rotationHeadings = ["Last rotation", "Next rotation"]

    func rotationCells(_ source: SourceSummary) -> [Cell] {
        guard let secret = source.object as? Secret else { return ["", ""] }
        guard secret.head.isEmpty else {
            return ["", Cell("with \(secret.head)", link: Subject(kind: "secret", name: secret.head))]
        }
        return [Cell(ago(secret.lastRotation ?? .zero)), nextRotationCell(secret)]
    }

    func rotationFacts(_ source: SourceSummary) -> [(label: String, cell: Cell)] {
        guard let secret = source.object as? Secret else { return [] }
        let labels = ["Driver", "Schedule"] + Self.rotationHeadings + ["Last failure"]
        let failure = Cell(secret.rotation?.fault?.text ?? "", .warning)
        let cells = [Cell(secret.driverName), Cell(secret.rotationSpec.schedule)] + rotationCells(source) + [failure]
        return zip(labels, cells).map { (label: $0, cell: $1) }
    }

    private func nextRotationCell(_ secret: Secret) -> Cell {
        guard let next = secret.nextRotation else { return "" }
        if secret.rotation?.isServerStopped == true { return "server stopped" }
        let span = Int64(clamping: max(next, now).rawValue - min(next, now).rawValue)
        let words = Moments.humanDuration(span).lowercased()
        if secret.isRotationOverdue(at: now) { return Cell("overdue by \(words)", .bad) }
        if secret.rotation?.failures ?? 0 > 0 { return Cell("failing", .warning) }
        return Cell(next <= now ? "now" : "in \(words)")
    }
}
