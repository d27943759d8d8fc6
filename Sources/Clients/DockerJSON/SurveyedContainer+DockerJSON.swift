import Model
import Text

extension SurveyedContainer {
    /// Reads a row of an engine's list of containers.
    package init(dockerJSON row: JSON) {
        self.init()
        id = row["Id"]?.string ?? ""
        name = String((row["Names"]?.array?.first?.string ?? "").drop { $0 == "/" }).printable
        serviceID = row["Labels"]?["com.docker.swarm.service.id"]?.string ?? ""
        isOurs = row["Labels"]?[EngineLabel.task] != nil
        networks = row["NetworkSettings"]?["Networks"]?.object?.keys ?? []
        for mount in row["Mounts"]?.array ?? [] where mount["RW"]?.bool == true {
            let path = mount["Type"]?.string == "bind" ? mount["Source"]?.string.map(PlaceName.normalised) : nil
            if let place = path ?? mount["Name"]?.string { writable.append(place) }
        }
        ports = (row["Ports"]?.array ?? []).compactMap { port in
            port["PublicPort"]?.integer.map { "\($0)/\(port["Type"]?.string ?? "")" }
        }
    }
}
