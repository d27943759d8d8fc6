import DaemonTools
import Model

/// What it adds to a rotation that nodes watch which version their tasks open.
///
/// The peer is the same daemon on a kernel that seems to have no fanotify.
struct WatchedReads {
    var bench: Bench
    private static let rounds = 5
    private static let widths = [12, 14, 14, 10]

    func run() throws(Failure) {
        Show.print("")
        Show.print(
            "reads: \(bench.rotations) updates, until the last of \(bench.tasks) processes has read each; medians in ms"
        )
        Show.print("")
        Show.row(["", "watched", "not watched", "ratio"], Self.widths)
        var ratios: [Double] = []
        for round in 1...Self.rounds {
            var medians: [Bool: UInt64] = [:]
            for isWatched in round.isMultiple(of: 2) ? [true, false] : [false, true] {
                medians[isWatched] = try measureMedian(isWatched: isWatched)
            }
            let times = [true, false].map { medians[$0] ?? 0 }
            ratios.append(Double(times[0]) / Double(times[1]))
            Show.row(
                ["round \(round)"] + times.map { Show.milliseconds($0) } + [Show.fixed(ratios[round - 1], 3)],
                Self.widths)
        }
        Show.row(["median", "", "", Show.fixed(ratios.sorted()[Self.rounds / 2], 3)], Self.widths)
    }

    private func measureMedian(isWatched: Bool) throws(Failure) -> UInt64 {
        var times = Sample()
        try bench.withCluster { (cluster) throws(Failure) in
            if !isWatched {
                let (library, source) = ("\(cluster.base)/blind.so", "int fanotify_init(void) { return -1; }")
                try cluster.loop.runToEnd(["/bin/sh", "-c", #"echo "$0" | cc -shared -xc -o "$1" -"#, source, library])
                cluster.variables = ["LD_PRELOAD=\(library)"]
            }
            try cluster.form(managers: 3, workers: bench.daemons)
            times = try Rotate(bench: bench).measure(.none, cluster).read
        }
        return times.quantile(0.5)
    }
}
