import Glibc
import Model
import Simulator

/// Runs simulations: of consensus alone, of managers with their disks, of containers, or of whole daemons.
///
///     simulate [--seed N] [--seeds N] [--steps N] [--trace]    consensus, for N events each
///     simulate explore [--states N]                            every state of three members, up to N states
///     simulate --members [--seed N] [--seeds N] [--seconds N]  managers and their disks, for N seconds of faults
///     simulate --containers [--seed N] [--seeds N] [--seconds N] a node's containers, for N seconds of faults
///     simulate --cluster [--seed N] [--seeds N] [--seconds N]  daemons, for N seconds of faults each
///     simulate --lost-node [--seed N] [--seeds N]              daemons, of which one is lost and returns
///     simulate --lost-leader [--seed N] [--seeds N]            the leader is lost, and no other node may lose its lease
///     simulate --absence [--seed N] [--seeds N]                a manager is away while all others are replaced
///     simulate --networks [--seed N] [--seeds N] [--seconds N] networks and ports come and go, for N seconds of faults
///     simulate --grants [--seed N] [--seeds N] [--seconds N]   grants and consumers come and go, for N seconds of faults
///     simulate --slow-disks [--seed N] [--seeds N]             the leader ends while disks take seconds for a write
///     simulate --refusals [--seed N] [--seeds N]               a node dies or arrives while all disks are full
///     simulate --signing-keys [--seed N] [--seeds N] [--seconds N] a signing key is changed, for N seconds of faults
///     simulate --sick-nodes [--seed N] [--seeds N]             changes are made while engines are dead and disks are full
///     simulate --volumes [--seed N] [--seeds N]                databases that are slow to stop go through trouble
///     simulate --story EVENTS [--seed N] [--seeds N]           one story about data, such as new-image,rollback
///     simulate --pairs [--seed N] [--seeds N]                  every story of two events, N times
///     simulate --stories [--seed N] [--seeds N] [--minutes N]  seeded stories of up to eight events, for N minutes
///     simulate --login-story EVENTS [--applications NAMES]     one story about logins, such as rotation,silent-daemon
///     simulate --login-pairs [--applications NAMES]            every such story of two events, for each application
///     simulate --login-stories [--seeds N] [--minutes N]       seeded ones of up to seven events, for N minutes
///     simulate --lock-story EVENTS [--seed N] [--seeds N]      one story about locked disks, such as new-worker,power-cut
///     simulate --lock-stories [--seeds N] [--minutes N]        seeded ones of up to nine events, for N minutes
///     simulate --quiet [--seed N] [--seeds N] [--minutes N]    a sound cluster sends only heartbeats, for an hour or N minutes
///     simulate --lost-messages [--seed N] [--seeds N]          messages fail, and the heartbeats must stop
///     simulate --years [--seed N] [--seeds N] [--episodes N]   daemons grow old: clocks jump, keys rotate, roles change
///     simulate --rollouts [--seed N] [--seeds N] [--seconds N] secrets are rotated in stages, for N seconds of faults
///     simulate --schedules [--seed N] [--seeds N] [--days N]   a year of rotations, with failing sources and leaders
///     simulate --greed [--seed N] [--seeds N] [--requests N]   daemons, a greedy user and a hostile worker
///     simulate --fault KIND [--seed N] [--seeds N]             daemons that crash in one kind of work item, 1 to 6
///     simulate --key-crash STEP [--seed N] [--seeds N]         a manager crashes at one step of a key rotation
@main
struct Main {
    static let usage = """
        usage: simulate [--members | --cluster | --rollouts | --lost-node | --absence | --networks | --grants] [--seed N] [--seeds N] [--steps N | --seconds N] [--trace]
               simulate (--greed [--requests N] | --fault KIND | --key-crash STEP | --slow-disks | --sick-nodes | --volumes)
                 [--seed N] [--seeds N] [--trace]
               simulate (--refusals | --lost-leader | --lost-messages | --quiet [--minutes N]) [--seed N] [--seeds N] [--trace]
               simulate (--story EVENT,... | --pairs | --stories) [--minutes N] [--seed N] [--seeds N] [--trace]
               simulate (--login-story EVENT,... | --login-pairs | --login-stories) [--applications NAME,...]
                 [--minutes N] [--seed N] [--seeds N] [--trace]
               simulate (--lock-story EVENT,... | --lock-stories) [--minutes N] [--seed N] [--seeds N] [--trace]
               simulate (--containers | --signing-keys) [--seconds N] [--seed N] [--seeds N] [--trace]
               simulate --schedules [--days N] [--seed N] [--seeds N]
               simulate (--years | --team) [--episodes N] [--seed N] [--seeds N] [--trace]
               simulate explore [--states N | --search N --path N]
        With whole daemons, --managers N sets the number of managers; 0 leaves it to the scenario.
        """

    static func main() {
        var options: [String: UInt64] = [
            "--seed": 1, "--seeds": 1, "--steps": 20_000, "--seconds": 60, "--states": 10_000_000, "--path": 0,
            "--search": 0, "--requests": 100, "--fault": 0, "--managers": 0, "--episodes": 6, "--key-crash": 0,
            "--days": 365, "--minutes": 0,
        ]
        var kind = ""
        var arguments = CommandLine.arguments.dropFirst()
        var isTraced = false
        var story: [StoryEvent] = []
        var loginEvents: [LoginEvent]?
        var lockEvents: [LockEvent]?
        var applications: [Application]?
        while let name = arguments.popFirst() {
            if name == "--trace" {
                isTraced = true
                continue
            }
            if name == "--story" {
                story = Stories.readList(arguments.popFirst(), of: "events of a story")
                kind = name
                continue
            }
            if name == "--login-story" {
                loginEvents = Stories.readList(arguments.popFirst(), of: "events of a story about logins")
                kind = name
                continue
            }
            if name == "--lock-story" {
                lockEvents = Stories.readList(arguments.popFirst(), of: "events of a story about locks")
                kind = name
                continue
            }
            if name == "--applications" {
                applications = Stories.readList(arguments.popFirst(), of: "applications")
                continue
            }
            if [
                "explore", "--members", "--cluster", "--lost-node", "--absence", "--greed", "--slow-disks",
                "--refusals", "--schedules", "--years", "--rollouts", "--containers", "--networks", "--grants",
                "--sick-nodes", "--signing-keys", "--volumes", "--team", "--lost-leader", "--pairs", "--stories",
                "--quiet", "--lost-messages", "--login-pairs", "--login-stories", "--lock-stories",
            ]
            .contains(name) {
                kind = name
                continue
            }
            guard options[name] != nil, let value = arguments.popFirst().flatMap({ UInt64($0) }) else {
                print(usage)
                exit(2)
            }
            options[name] = value
            if name == "--fault" || name == "--key-crash" { kind = name }
        }
        let seeds = options["--seed"]!..<(options["--seed"]! + options["--seeds"]!)
        let managers = options["--managers"]! == 0 ? nil : Int(min(options["--managers"]!, 7))
        let minutes = options["--minutes"]!
        switch kind {
        case "--story": Stories.play(seeds.lazy.map { ($0, story) }, minutes: minutes, isTraced: isTraced)
        case "--stories":
            Stories.play(seeds.lazy.map { ($0, StoryEvent.story(seed: $0)) }, minutes: minutes, isTraced: isTraced)
        case "--pairs":
            // Each story has a seed of its own, or all would have the same pauses.
            let pairs = seeds.flatMap { _ in StoryEvent.pairs }
            Stories.play(zip(seeds.lowerBound..., pairs).map { ($0, $1) }, minutes: minutes, isTraced: isTraced)
        case "--login-story", "--login-stories":
            let plots = seeds.lazy.map { [loginEvents, applications] in
                LoginPlot(events: loginEvents, applications: applications, seed: $0)
            }
            Stories.play(plots, minutes: minutes, isTraced: isTraced)
        case "--lock-story", "--lock-stories":
            let plots = seeds.lazy.map { [lockEvents] in LockPlot(events: lockEvents, seed: $0) }
            Stories.play(plots, minutes: minutes, isTraced: isTraced)
        case "--login-pairs":
            let casts = applications.map { [$0] } ?? Application.allCases.map { [$0] }
            let pairs = seeds.flatMap { _ in LoginEvent.pairs.flatMap { events in casts.map { (events, $0) } } }
            let plots = zip(seeds.lowerBound..., pairs).map { LoginPlot(events: $1.0, applications: $1.1, seed: $0) }
            Stories.play(plots, minutes: minutes, isTraced: isTraced)
        case "--members": runMembers(seeds, seconds: options["--seconds"]!, isTraced: isTraced)
        case "--containers": runContainers(seeds, seconds: options["--seconds"]!, isTraced: isTraced)
        case "--schedules": runSchedules(seeds, days: options["--days"]!)
        case "explore":
            if options["--path"]! > 0 {
                Explore.showPath(to: Int(options["--path"]!), search: Int(options["--search"]!))
            } else {
                Explore.run(states: Int(options["--states"]!))
            }
        case "--cluster":
            let seconds = options["--seconds"]!
            runCluster(seeds, kind, "--seconds \(seconds)", managers: managers, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.run(seconds: seconds)
            }
        case "--rollouts":
            let seconds = options["--seconds"]!
            runCluster(seeds, kind, "--seconds \(seconds)", managers: managers, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.rotateSecrets(seconds: seconds)
            }
        case "--lost-node":
            runCluster(seeds, kind, "", managers: managers, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.loseNode()
            }
        case "--lost-leader":
            runCluster(seeds, kind, "", managers: managers ?? 3, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.loseLeader()
            }
        case "--networks":
            let seconds = options["--seconds"]!
            runCluster(seeds, kind, "--seconds \(seconds)", managers: managers, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.runNetworks(seconds: seconds)
            }
        case "--grants":
            let seconds = options["--seconds"]!
            runCluster(seeds, kind, "--seconds \(seconds)", managers: managers, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.runGrants(seconds: seconds)
            }
        case "--absence":
            runCluster(seeds, kind, "", managers: managers ?? 5, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.replaceOthers()
            }
        case "--slow-disks":
            runCluster(seeds, kind, "", managers: managers ?? 3, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.electOnSlowDisks()
            }
        case "--signing-keys":
            let seconds = options["--seconds"]!
            runCluster(seeds, kind, "--seconds \(seconds)", managers: managers, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.rotateSigningKeys(seconds: seconds)
            }
        case "--sick-nodes":
            runCluster(seeds, kind, "", managers: managers, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.changeUnderSickNodes()
            }
        case "--volumes":
            runCluster(seeds, kind, "", managers: managers, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.keepDataThroughTrouble()
            }
        case "--quiet":
            runCluster(seeds, kind, "--minutes \(minutes)", managers: 3, workers: 1, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.stayQuiet(minutes: minutes == 0 ? 60 : minutes)
            }
        case "--lost-messages":
            runCluster(seeds, kind, "", managers: 3, workers: 1, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.loseMessages()
            }
        case "--refusals":
            runCluster(seeds, kind, "", managers: managers ?? 3, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.refuseNews()
            }
        case "--team":
            let rounds = options["--episodes"]!
            runCluster(seeds, kind, "--episodes \(rounds)", managers: managers, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.tryForCanaries(rounds: Int(rounds))
            }
        case "--years":
            let episodes = options["--episodes"]!
            runCluster(seeds, kind, "--episodes \(episodes)", managers: managers, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.liveForYears(episodes: Int(episodes))
            }
        case "--greed":
            let requests = options["--requests"]!
            runCluster(seeds, kind, "--requests \(requests)", managers: managers ?? 3, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.runGreedScenario(requests: Int(requests))
            }
        case "--key-crash":
            let step = Int(clamping: options[kind]!)
            runCluster(seeds, "\(kind) \(step)", "", managers: managers ?? 3, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.rotateKeys(crashingAt: step)
            }
        case "--fault":
            guard let workItem = WorkItem.Kind(rawValue: options[kind]!) else {
                print(usage)
                exit(2)
            }
            runCluster(seeds, "\(kind) \(workItem.rawValue)", "", managers: managers ?? 3, isTraced: isTraced) {
                simulation throws(ClusterSimulation.Failure) in
                try simulation.survive(faultIn: workItem)
            }
        default: runConsensus(seeds, steps: Int(options["--steps"]!), isTraced: isTraced)
        }
    }

    private static func runConsensus(_ seeds: Range<UInt64>, steps: Int, isTraced: Bool) {
        var pace = Pace()
        var entries = 0
        var counts = ConsensusSimulation.Counts()
        for seed in seeds {
            LastWords.set("repeat: Tools/simulate --seed \(seed) --steps \(steps)")
            var simulation = ConsensusSimulation(seed: seed)
            simulation.isTraced = isTraced
            do throws(ConsensusSimulation.Failure) {
                try simulation.run(steps: steps)
            } catch {
                pace.failed(error)
            }
            pace.add(events: simulation.steps, milliseconds: simulation.milliseconds)
            entries += simulation.committed.count - 1
            counts += simulation.counts
        }
        print("\(entries) entries, \(counts)")
        pace.finish()
    }

    private static func runMembers(_ seeds: Range<UInt64>, seconds: UInt64, isTraced: Bool) {
        var pace = Pace()
        var totals = (acknowledged: 0, crashes: 0, torn: 0, damages: 0, installs: 0, turns: 0, cut: 0, rejoined: 0)
        for seed in seeds {
            LastWords.set("repeat: Tools/simulate --members --seed \(seed) --seconds \(seconds)")
            let simulation = MemberSimulation(seed: seed)
            simulation.isTraced = isTraced
            do throws(ClusterSimulation.Failure) { try simulation.run(seconds: seconds) } catch { pace.failed(error) }
            pace.add(events: simulation.events, milliseconds: simulation.milliseconds)
            totals.acknowledged += simulation.acknowledged
            totals.crashes += simulation.crashes
            totals.torn += simulation.torn
            totals.damages += simulation.damages
            totals.installs += simulation.installs
            totals.turns += simulation.keyRotations
            totals.cut += simulation.cutReservations
            totals.rejoined += simulation.rejoined
        }
        print(totals)
        pace.finish()
    }

    private static func runSchedules(_ seeds: Range<UInt64>, days: UInt64) {
        var pace = Pace()
        var situations: [ScheduleSimulation.Situation: Int] = [:]
        for seed in seeds {
            LastWords.set("repeat: Tools/simulate --schedules --seed \(seed) --days \(days)")
            let simulation = ScheduleSimulation(seed: seed)
            do throws(ScheduleSimulation.Violation) { try simulation.run(days: days) } catch { pace.failed(error) }
            pace.add(events: simulation.events, milliseconds: days * 86_400_000)
            situations.merge(simulation.situations, uniquingKeysWith: +)
        }
        for situation in ScheduleSimulation.Situation.allCases { print(situations[situation] ?? 0, situation) }
        pace.finish()
    }

    private static func runContainers(_ seeds: Range<UInt64>, seconds: UInt64, isTraced: Bool) {
        var pace = Pace()
        var situations: [ContainerSimulation.Situation: Int] = [:]
        for seed in seeds {
            LastWords.set("repeat: Tools/simulate --containers --seed \(seed) --seconds \(seconds)")
            let simulation = ContainerSimulation(seed: seed)
            simulation.isTraced = isTraced
            do throws(ClusterSimulation.Failure) { try simulation.run(seconds: seconds) } catch { pace.failed(error) }
            pace.add(events: simulation.events, milliseconds: simulation.milliseconds)
            situations.merge(simulation.situations, uniquingKeysWith: +)
        }
        for situation in ContainerSimulation.Situation.allCases { print(situations[situation] ?? 0, situation) }
        pace.finish()
    }

    private static func runCluster(
        _ seeds: Range<UInt64>, _ kind: String, _ length: String, managers: Int?, workers: Int? = nil, isTraced: Bool,
        _ run: (ClusterSimulation) throws(ClusterSimulation.Failure) -> Void
    ) {
        var pace = Pace()
        var totals = (requests: 0, crashes: 0, damages: 0, replaced: 0, deliveries: 0, tasks: 0, days: 0)
        var rollouts: [String: Int] = [:]
        var cases: [String: Int] = [:]
        for seed in seeds {
            LastWords.set("repeat: Tools/simulate \(kind) --seed \(seed) \(length) --managers \(managers ?? 0)")
            let simulation = ClusterSimulation(seed: seed, managers: managers, workers: workers)
            simulation.isTraced = isTraced
            do throws(ClusterSimulation.Failure) {
                try run(simulation)
            } catch {
                pace.failed(error)
            }
            pace.add(events: simulation.events, milliseconds: simulation.milliseconds)
            totals.requests += simulation.acknowledged
            totals.crashes += simulation.crashes
            totals.damages += simulation.damages
            totals.replaced += simulation.replaced
            totals.deliveries += simulation.delivered
            totals.tasks += simulation.started
            totals.days += simulation.passedDays
            rollouts.merge(simulation.rolloutEnds, uniquingKeysWith: +)
            cases.merge(simulation.rolloutCases, uniquingKeysWith: +)
        }
        for (state, count) in rollouts.sorted(by: <) { print("\(count) rollouts \(state)") }
        for (name, count) in cases.sorted(by: <) { print("\(count) \(name)") }
        print(totals)
        pace.finish()
    }
}
