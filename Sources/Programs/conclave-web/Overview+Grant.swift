import DockerJSON
import Metrics
import Model

/// The table of grants, and the view of one.
extension Overview {
    private static let grantHeadings = ["Name", "Nodes", "Folders", "Consumers"]

    var grantTable: PageTable { PageTable("Grants", Self.grantHeadings, empty: "", sample.grants.map(grantRow)) }

    func grantView(_ shown: ShownService) -> View {
        let rows = folders(of: shown).map { folder -> [Cell] in
            let tone: Tone = !folder.folderError.isEmpty ? .bad : folder.folderState == "ready" ? .good : .busy
            return [
                Cell(folder.nodeName), Cell(folder.task?.volume ?? ""), Cell(folder.folderState, tone),
                Cell(folder.holdingsText), Cell(folder.consumersText), Cell(Self.error(of: folder)),
            ]
        }
        let table = PageTable(
            "Folders", ["Node", "Volume", "State", "Holds", "Consumers", "Error"],
            empty: withoutTasks("No node holds the files now."), rows)
        return View(
            facts: zip(Self.grantHeadings, grantRow(shown)).dropFirst().map { (label: $0, cell: $1) },
            tables: [table, fileTable(shown.service ?? Service())])
    }

    private func grantRow(_ shown: ShownService) -> [Cell] {
        let ready = Cell("\(shown.running)/\(shown.desired) ready", shown.running < shown.desired ? .warning : .good)
        return [
            Cell(Subject(service: shown.service?.name ?? "")), "\(shown.nodes)", isLed ? ready : "unknown",
            isLed ? "\(shown.consumers)" : "unknown",
        ]
    }

    private func folders(of grant: ShownService) -> [ShownTask] {
        tasksByService[grant.service?.id ?? .none, default: []].presentFolders
    }

    private static func error(of folder: ShownTask) -> String {
        folder.held.first { $0.stage == .failed }?.fault?.text ?? folder.task?.shownError ?? ""
    }
}
