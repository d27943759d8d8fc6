import Bytes
import Model
import Wire

/// Draws stored specs, with numbers at their ends and with fields that Docker's JSON lacks.
final class SpecMaker {
    private var chance: SplitMix

    init(seed: UInt64) { chance = SplitMix(seed: seed) }

    func pick<Value>(_ values: Value...) -> Value { values[Int(chance.next() % UInt64(values.count))] }

    private var flag: Bool { pick(false, true) }
    private var number: UInt64 { pick(0, 1, 5000, 10_000, .max) }
    private var word: String { pick("", "a", "b") }
    private var words: [String] { subset("B", "A", "C") }
    private var pairs: StringMap { pick([:], ["a": word], [StackLabel.namespace: "s"]) }
    private var unknown: UnknownFields { UnknownFields(raw: flag ? [] : [0xf8, 0x7f, 1]) }
    private var reaction: Reaction? { maybe { ($0.signal, $0.verify) = (word, words) } }

    private func subset<Value>(_ values: Value...) -> [Value] { values.filter { _ in flag } }
    private func maybe<Part: Message>(_ fill: (inout Part) -> Void) -> Part? {
        pick(nil, Part(), Part(fill), Part(fill))
    }

    func service() -> ServiceSpec {
        var spec = ServiceSpec()
        (spec.name, spec.labels, spec.usesDNSRoundRobin, spec.unknown) = ("web", pairs, flag, unknown)
        for key in subset("conclave.mine", "conclave.on-change", "conclave.secret.a.env") {
            spec.labels[key] = "restart"
        }
        if flag { spec.global = GlobalMode() } else { spec.replicated = ReplicatedMode { $0.replicas = pick(0, 3) } }
        spec.job = maybe { ($0.maxConcurrent, $0.schedule, $0.isFromLabels) = (number, word, flag) }
        (spec.update, spec.rollback, spec.task) = (updateConfig(), updateConfig(), task())
        return spec
    }

    private func updateConfig() -> UpdateConfig? {
        maybe {
            ($0.parallelism, $0.monitorMilliseconds, $0.delayMilliseconds) = (pick(nil, number), pick(nil, 7), number)
            ($0.failureAction, $0.order, $0.maxFailureRatio) = (
                pick(.pause, .continue), pick(.stopFirst, .startFirst), pick(0, 0.2, 1)
            )
        }
    }

    private func task() -> TaskSpec {
        var task = TaskSpec()
        if pick(true, true, false) {
            task.container = ContainerSpec {
                ($0.image, $0.labels, $0.lookup) = (pick("a", "docker.io/b:1", "c@\(digest)"), pairs, number)
            }
        }
        (task.program, task.forceUpdate, task.onPartition, task.unknown) = (
            program(), number, pick(.keep, .stop), unknown
        )
        task.limits = maybe { ($0.cpuNano, $0.memoryBytes, $0.pids) = (number, number, number) }
        task.reservations = maybe { ($0.cpuNano, $0.pids) = (number, number) }
        task.restart = maybe {
            ($0.condition, $0.maxAttempts) = (pick(.any, .onFailure), pick(0, .max))
            ($0.delayMilliseconds, $0.windowMilliseconds) = (pick(nil, number), number)
        }
        task.placement = maybe { ($0.constraints, $0.spread) = (words, subset("node.labels.a", "engine.labels.b")) }
        task.logging = maybe { ($0.name, $0.options) = (word, pairs) }
        task.networks = subset("front", "bridge").map { name in
            NetworkAttachment { ($0.network, $0.aliases) = (name, words) }
        }
        task.ports = subset("", "::1", "127.0.0.1").map { address in
            PortConfig {
                ($0.address, $0.target, $0.published, $0.isUDP, $0.isHostMode, $0.name) = (
                    address, pick(1, 2), pick(0, 8), flag, flag, word
                )
            }
        }
        return task
    }

    private func program() -> ProgramSpec {
        var program = ProgramSpec()
        (program.command, program.arguments, program.groups, program.hosts) = (words, words, words, words)
        (program.directory, program.user, program.hostname, program.stopSignal) = (word, word, word, word)
        (program.terminal, program.openInput, program.readOnly, program.usesInit) = (flag, flag, flag, pick(nil, true))
        (program.capabilitiesAdded, program.capabilitiesDropped, program.sysctls) = (words, words, pairs)
        (program.reaction, program.shmBytes, program.unknown) = (reaction, number, unknown)
        (program.stopGraceMilliseconds, program.oomScoreAdjustment) = (pick(nil, number), pick(0, -5))
        program.environment = words.map { "\($0)=\(word)" }
        program.ulimits = words.map { name in Ulimit { ($0.name, $0.soft, $0.hard) = (name, pick(0, 1), -1) } }
        program.dns = maybe { ($0.servers, $0.search, $0.options) = (words, words, words) }
        program.health = maybe {
            ($0.test, $0.retries, $0.intervalMilliseconds, $0.timeoutMilliseconds) = (words, pick(0, 3), number, number)
            ($0.startPeriodMilliseconds, $0.startIntervalMilliseconds) = (number, number)
        }
        program.mounts = words.map(mount)
        program.secrets = targets().map { target in
            SecretReference {
                ($0.secretName, $0.target, $0.version, $0.reaction) = (pick("a", "b"), target, 2, reaction)
            }
        }
        program.configs = targets().map { target in
            ConfigReference { ($0.configName, $0.target, $0.unknown) = (pick("a", "b"), target, unknown) }
        }
        return program
    }

    private func mount(at target: String) -> Mount {
        Mount {
            ($0.type, $0.source, $0.target, $0.readOnly) = (pick(.bind, .volume, .tmpfs), word, target, flag)
            ($0.propagation, $0.noCopy, $0.sizeBytes, $0.mode) = (word, flag, number, pick(0, 0o700))
            ($0.volumeDriver, $0.volumeOptions, $0.volumeLabels) = (word, pairs, pairs)
        }
    }

    private func targets() -> [FileTarget] {
        subset(FileTarget(variable: "V"))
            + subset("x", "y/z", "/etc/x").map { name in
                FileTarget {
                    ($0.name, $0.uid, $0.gid, $0.mode) = (name, pick("", "0", "5"), pick("", "6"), pick(0, 0o400))
                }
            }
    }
}
