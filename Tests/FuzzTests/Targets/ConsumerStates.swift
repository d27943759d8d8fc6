import Bytes
import Consumers
import ContainerRunning
import DockerJSON
import Meanings
import Model
import Text
import UnnamedVolumes
import Wire

extension FuzzTarget {
    /// What engines and systemd say about containers and units that others have named and configured.
    static let consumerStates = FuzzTarget(
        name: "consumer-states", variants: 5,
        seeds: {
            [
                #"{"Type":"container","Action":"die","Actor":{"ID":"c","Attributes":{"exitCode":"1"}},"timeNano":5}"#
                    + "\n",
                #"{"Id":"c","State":"running","Mounts":[{"Source":"/r/grants/db@v","Destination":"/s"}],"#
                    + #""Config":{"Healthcheck":{"Test":["CMD","a"],"Interval":1000000000,"Retries":3}}}"#,
                #"{"State":{"Error":"conclave grant db: x"},"HostConfig":{"RestartPolicy":{"Name":"always"}},"#
                    + #""Mounts":[{"Driver":"conclave","Name":"v"}]}"#,
                #"{"Name":"db.1-0123456789ab","Labels":{"conclave.volume.node":"/s","conclave.volume.task":"db.1","#
                    + #""conclave.volume.service":"anpaki5zcs7fsjas9f7wavdcx","conclave.volume.since":"7","#
                    + #""conclave.volume.target":"/data","conclave.volume.files":"3-4"}}"#,
                "Id=conclave-grant@db.service\nRequiredBy=a.service\n\nId=a.service\nMainPID=7\nResult=signal\n",
            ].map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            let bytes = unsafe Array(input)
            var parser = ContainerEventParser(isPodman: false)
            _ = parser.parseEvents(bytes)
            let reader = ContainerReader(runDirectory: "/r", known: [])
            let json = (try? JSON.read(bytes)) ?? .null
            _ = reader.candidates(in: [json])
            let volumes = NodeVolumes(dockerJSON: ["Volumes": [json]])
            try Broken.unless(volumes.encodedSize <= StoreLimits.volumeListBytes, "the list of volumes is too long")
            var labels = StringMap()
            for key in json["Labels"]?.object?.keys ?? [] { labels[key] = json["Labels"]?[key]?.string }
            if let row = VolumeLabels(stateDirectory: "/s").row(ofVolume: json["Name"]?.string ?? "", labels) {
                try Broken.unless(row.isWritten && !row.isInUse, "a volume that is found by its labels may be deleted")
                _ = (row.slot, row.isKept, KeptVolume.isPossibleName(row.name))
            }
            let text = String(decoding: bytes, as: UTF8.self)
            _ = DisposablePaths.include("/a/b", marks: DisposablePaths.paths(in: text))
            _ = EngineLogDefaults(podman: text)
            _ = EngineLogDefaults(docker: "", arguments: text.split(separator: " ").map(String.init)) { _ in text }
            let units = UnitListing(parsing: String(decoding: bytes, as: UTF8.self))
            let dependents = units.dependents(of: [GrantPosition(grant: "db", volume: "")])
            for seen in units.states(of: dependents) + [reader.state(of: "c", inspected: json)] {
                let isValid = seen.folders.keys.allSatisfy(\.isValid) && seen.awaited?.isValid != false
                try Broken.unless(isValid && seen.pid >= 0, "a folder or a process is not valid")
                try Broken.unless(seen.healthAllowance(at: .seconds(1)) >= .zero, "an allowance is negative")
            }
        })
}
