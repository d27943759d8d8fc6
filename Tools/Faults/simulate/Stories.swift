import Glibc
import Simulator

/// Plays stories about data, logins or locks.
enum Stories {
    /// Reads an option's names, or lists the valid ones and exits.
    static func readList<Case: CaseIterable & RawRepresentable<String>>(_ text: String?, of noun: String) -> [Case] {
        if let cases = Case.list(named: text ?? ""), !cases.isEmpty { return cases }
        print("the \(noun) are: \(Case.allCases.map(\.rawValue).joined(separator: ", "))")
        exit(2)
    }

    static func play(_ stories: some Sequence<(seed: UInt64, events: [StoryEvent])>, minutes: UInt64, isTraced: Bool) {
        play(stories, minutes: minutes, isTraced: isTraced) { seed, events in
            let story = DataStory(events, seed: seed)
            return (
                "--story \(events.map(\.rawValue).joined(separator: ",")) --seed \(seed)", story.cluster, story.play
            )
        }
    }

    static func play(_ plots: some Sequence<LoginPlot>, minutes: UInt64, isTraced: Bool) {
        play(plots, minutes: minutes, isTraced: isTraced) { plot in
            let story = LoginStory(plot)
            return ("\(plot)", story.cluster, story.play)
        }
    }

    static func play(_ plots: some Sequence<LockPlot>, minutes: UInt64, isTraced: Bool) {
        play(plots, minutes: minutes, isTraced: isTraced) { plot in
            let story = LockStory(plot)
            return ("\(plot)", story.cluster, story.play)
        }
    }

    /// - Parameter minutes: no story begins after this time; 0: there is no limit.
    private static func play<Plot>(
        _ plots: some Sequence<Plot>, minutes: UInt64, isTraced: Bool,
        staging stage: (Plot) -> (arguments: String, cluster: ClusterSimulation, play: () throws -> Void)
    ) {
        var pace = Pace()
        var played = 0
        let begun = time(nil)
        for plot in plots {
            guard minutes == 0 || time(nil) - begun < minutes * 60 else { break }
            let story = stage(plot)
            LastWords.set("repeat: Tools/simulate \(story.arguments)")
            story.cluster.isTraced = isTraced
            do { try story.play() } catch { pace.failed(error) }
            pace.add(events: story.cluster.events, milliseconds: story.cluster.milliseconds)
            played += 1
        }
        print("\(played) stories")
        pace.finish()
    }
}
