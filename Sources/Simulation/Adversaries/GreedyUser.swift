import Bytes
import Model
import Wire

/// A control socket client that sends sensible requests of the largest sizes, about a few objects of its own.
package struct GreedyUser {
    private var chance: Generator
    /// The deployment that receives pieces, and how many were sent for it.
    private var deployment = (id: DeploymentID(high: 1, low: 1), pieces: UInt64(0))
    private var asked = 0
    /// Whether the last request removed a service: most requests need one, so the next recreates it.
    private var hasRemoved = false

    /// The prefix of this user's object names.
    package static let prefix = "greedy"

    package init(_ chance: Generator) { self.chance = chance }

    /// The next request, of at most `Limits.messageBytes`. The first requests create the objects that later ones use.
    package mutating func nextRequest(node: String) -> Request {
        asked += 1
        var request = Request()
        switch asked {
        case 1: request.operation = .putSecret(secret(Self.prefix + "0"))
        case 2: request.operation = .putConfig(config(Self.prefix + "0"))
        case _ where asked == 3 || hasRemoved:
            hasRemoved = false
            request.operation = .putService(make { $0.spec = service(Self.prefix + "0") })
        case _ where chance.below(4) == 3:
            request.operation = .replaceService(
                make {
                    $0.reference = Self.prefix + "0"
                    $0.spec = utmostService()
                })
        default:
            request.operation = randomOperation(node)
            return chance.excessive(request)
        }
        return request
    }

    /// The first frame of a stream to one of this user's tasks.
    package mutating func nextStreamOpening() -> (type: FrameType, body: Bytes) {
        let task = "\(name()).1"
        let exec: ExecStart = make {
            $0.task = task
            $0.command = ["/bin/true"]
            $0.environment = ["A=b"]
        }
        var logs: LogsStart = make {
            $0.reference = name()
            $0.tail = 1
        }
        let usage: GetUsage = make { $0.task = task }
        switch chance.below(3) {
        case 0: return (.execStart, chance.brimming(exec).encoded())
        case 1: return (.getUsage, chance.excessive(usage).encoded())
        default:
            logs = chance.excessive(logs)
            // Every stream must end.
            logs.follow = false
            return (.logsStart, logs.encoded())
        }
    }

    private mutating func randomOperation(_ node: String) -> Operation {
        let name = name()
        let list: ListObjects = make { $0.references = chance.pick([[], [name]]) }
        switch chance.below(24) {
        case 0...2: return .putService(make { $0.spec = service(name) })
        case 3...9:
            return .replaceService(
                make {
                    $0.reference = name
                    $0.spec = service(name)
                })
        case 10:
            return .replaceService(
                make {
                    $0.reference = name
                    $0.replicas = replicas()
                })
        case 11:
            return .replaceService(
                make {
                    $0.reference = name
                    $0.rollback = true
                })
        case 12:
            hasRemoved = true
            return .deleteService(make { $0.reference = name })
        case 13: return .putSecret(secret(name))
        case 14, 15: return rotation()
        case 16: return .putConfig(config(name))
        case 17:
            return .changeNode(
                make {
                    $0.reference = node
                    $0.labelsAdded = ["a": "b"]
                })
        case 18:
            return .noteBackup(
                make {
                    $0.news = .failed
                    $0.reason = "no"
                })
        case 19, 20:
            deployment.pieces += 1
            var put = PutPiece()
            put.deployment = deployment.id
            let spec = service(name)
            put.piece = chance.pick([.service(make { $0.spec = spec }), .config(config(name)), .secret(secret(name))])
            return .putPiece(put)
        case 21:
            defer { deployment = (DeploymentID(high: 1, low: deployment.id.low + 1), 0) }
            return .deployStack(
                make {
                    $0.deployment = deployment.id
                    $0.pieces = deployment.pieces
                    $0.stack = Self.prefix
                })
        default:
            return chance.pick([
                .listServices(list), .listSecrets(list), .listConfigs(list), .listNodes(ListObjects()),
                .listTasks(ListTasks()), .listRollouts(list),
                .watchEvents(make { $0.since = Timestamp(rawValue: 1) }),
            ])
        }
    }

    private mutating func rotation() -> Operation {
        let name = Self.prefix + "0"
        var change: VersionChange = make {
            $0.note = "a"
            $0.rollback = chance.below(6) == 0
        }
        change.rollout = chance.withExtremeNumbers(make { $0.pace = UpdateConfig() }, odds: 4)
        let content = change.rollback ? Bytes() : Bytes(utf8: "value \(asked)")
        let secret: ReplaceSecret = make {
            $0.reference = name
            $0.change = change
            $0.value = content.isEmpty ? nil : SecretBox(SecretBytes(copying: content))
        }
        return chance.pick([
            .replaceSecret(secret), .replaceSecret(secret), .previewChange(make { $0.secret = secret }),
            .replaceConfig(
                make {
                    $0.reference = name
                    $0.change = change
                    $0.data = content
                }),
            .changeRollout(
                make {
                    $0.reference = name
                    $0.action = .abort
                }),
        ])
    }

    // MARK: - Objects

    private mutating func name() -> String { Self.prefix + chance.pick(["0", "0", "1"]) }
    private mutating func replicas() -> UInt64 { chance.pick([1, 2, 6, 12]) }
    private var labels: StringMap { [StackLabel.namespace: Self.prefix, "z": ""] }

    private func secret(_ name: String) -> PutSecret {
        make { put in
            put.spec = make {
                $0.name = name
                $0.labels = labels
            }
            put.value = SecretBox(text: "value")
        }
    }

    private func config(_ name: String) -> PutConfig {
        make { put in
            put.spec = make {
                $0.name = name
                $0.labels = labels
            }
            put.data = [1]
        }
    }

    /// A spec that is likely to be accepted, of the largest size or with one part's numbers at their extremes.
    ///
    /// A request stretched at an arbitrary field is usually refused, and reaches neither planner nor agent.
    private mutating func utmostService() -> ServiceSpec {
        var spec = service(Self.prefix + "0")
        guard var task = spec.task, var program = task.program else { return spec }
        switch chance.below(8) {
        case 0, 1: program.health = chance.withExtremeNumbers(make { $0.test = ["CMD", "true"] }, odds: 2)
        case 2: task.restart = task.restart.map { chance.withExtremeNumbers($0, odds: 3) }
        case 3: spec.update = spec.update.map { chance.withExtremeNumbers($0, odds: 3) }
        default:
            let room = StoreLimits.specBytes - spec.encodedSize - 512
            // No word may have 128 KiB, and the environment has less room than the spec.
            program.arguments = Array(repeating: String(repeating: "b", count: room / 16), count: 16)
        }
        task.program = program
        spec.task = task
        return spec
    }

    /// A spec with every part that a process may have, since only parts that are present get stretched.
    private mutating func service(_ name: String) -> ServiceSpec {
        var program = ProgramSpec()
        program.command = ["/bin/service"]
        program.directory = "/srv"
        program.stopGraceMilliseconds = 100
        program.environment = [chance.pick(["A=b", "A={{.Task.Name}}", "A={{.Service.Labels}}"])]
        program.health = make {
            $0.test = chance.pick([["NONE"], ["CMD", "true"]])
            $0.intervalMilliseconds = 2000
        }
        program.mounts = [
            make {
                $0.type = .tmpfs
                $0.target = "/scratch"
            }
        ]
        program.ulimits = [
            make {
                $0.name = "memlock"
                $0.hard = -1
            }
        ]
        let secret: FileTarget = make { $0.name = "secret" }
        let config: FileTarget = make { $0.name = "config" }
        program.secrets = [
            make {
                $0.secretName = Self.prefix + "0"
                $0.target = secret
            }
        ]
        program.configs = [
            make {
                $0.configName = Self.prefix + "0"
                $0.target = config
            }
        ]
        var task = TaskSpec()
        task.program = program
        task.limits = Resources()
        task.reservations = Resources()
        task.restart = make { $0.delayMilliseconds = 2000 }
        task.placement = make {
            $0.constraints = ["node.labels.a!=c"]
            $0.spread = ["node.labels.a"]
        }
        var spec = ServiceSpec()
        spec.name = name
        spec.labels = labels
        spec.task = task
        spec.rollback = UpdateConfig()
        spec.update = make {
            $0.parallelism = 4
            $0.monitorMilliseconds = 500
            $0.failureAction = .rollback
        }
        if chance.below(6) == 5 {
            spec.global = GlobalMode()
        } else {
            spec.replicated = make { $0.replicas = replicas() }
        }
        return spec
    }
}
