import Meanings
import Model
import Text

/// Decides which of a node's disks are about to be full.
package struct DiskWatch {
    /// A folder that the node relies on, and how full its disk is.
    package struct Reading: Sendable {
        /// Such as `its state directory`.
        let purpose: String
        let path: String
        let usage: DiskUsage

        package init(_ purpose: String, path: String, usage: DiskUsage) {
            self.purpose = purpose
            self.path = path
            self.usage = usage
        }
    }

    private static let limitPercent = 90.0
    /// A large disk with this much room is not short of it, whatever its percentage.
    private static let ampleBytes = Double(20 << 30)
    /// A problem ends this far below the limits, so that it does not come and go.
    private static let marginPercent = 5.0
    private static let critical = (percent: 98.0, bytes: UInt64(200 << 20))
    /// A node's description is bounded.
    private static let mostFaults = 4

    /// The folder that stands for each disk with a problem.
    private var open: [UInt64: String] = [:]

    package init() {}

    /// One fault for each disk, named by the first of its folders.
    package mutating func faults(for readings: [Reading]) -> [Fault] {
        var faults = [Fault]()
        var seen = Set<UInt64>()
        var found = [UInt64: String]()
        for reading in readings where seen.insert(reading.usage.device).inserted {
            let usage = reading.usage
            let margin = open[usage.device] == nil ? 0 : Self.marginPercent
            let lacksBytes =
                usage.percentOfBytes > Self.limitPercent - margin
                && Double(usage.bytes.free) < Self.ampleBytes + usage.totalBytes * margin / 100
            guard lacksBytes || usage.percentOfInodes > Self.limitPercent - margin else { continue }
            found[usage.device] = open[usage.device] ?? reading.path
            let isCritical =
                usage.percentOfInodes > Self.critical.percent
                || lacksBytes
                    && (usage.percentOfBytes > Self.critical.percent || usage.bytes.free < Self.critical.bytes)
            let state =
                lacksBytes
                ? "is \(Int(usage.percentOfBytes)) % full" : "has used \(Int(usage.percentOfInodes)) % of its inodes"
            let path =
                reading.path.allSatisfy { $0.isLetter || $0.isNumber || "/._-".contains($0) } ? reading.path : "FOLDER"
            faults.append(
                Fault(
                    isCritical ? .diskNearlyFull : .diskFilling,
                    text: "the disk of \(reading.purpose), at \(reading.path), \(state)",
                    subject: found[usage.device] ?? "",
                    advice:
                        "delete \(lacksBytes ? "data" : "files") or enlarge that disk, until this shows less than 85 %: "
                        + "df \(lacksBytes ? "-h" : "-i") \(path)"))
        }
        open = found
        return Array(faults.prefix(Self.mostFaults))
    }
}
