import Glibc
import Simulator

/// Plays stories about data.
enum Stories {
    /// - Parameter minutes: no story begins after this time; 0: there is no limit.
    static func play(_ stories: some Sequence<(seed: UInt64, events: [StoryEvent])>, minutes: UInt64, isTraced: Bool) {
        var pace = Pace()
        var played = 0
        let begun = time(nil)
        for (seed, events) in stories {
            guard minutes == 0 || time(nil) - begun < minutes * 60 else { break }
            let names = events.map(\.rawValue).joined(separator: ",")
            LastWords.set("repeat: Tools/simulate --story \(names) --seed \(seed)")
            let story = DataStory(events, seed: seed)
            story.cluster.isTraced = isTraced
            do throws(DataStory.Failure) { try story.play() } catch { pace.failed(error) }
            pace.add(events: story.cluster.events, milliseconds: story.cluster.milliseconds)
            played += 1
        }
        print("\(played) stories")
        pace.finish()
    }
}
