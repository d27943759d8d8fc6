import Containers
import Model
import Text

/// A `ContainerLifecycle` with a clock. It keeps the operations' numbers, and shows them all as 0.
final class TestContainer {
    typealias Effect = ContainerLifecycle.Effect

    static let task = TaskID(high: 1, low: 1)
    static let image = ImageName("app:2")
    static let program = RecordedProcess(pid: 7, startTime: 70)

    private(set) var core = ContainerLifecycle(task: task, boot: "now", stopSignal: 15)
    private(set) var awaited = 0
    var now = Moment.zero

    @discardableResult
    func step(_ event: ContainerLifecycle.Event) -> [Effect] {
        core.step(event, at: now).map { effect in
            guard case .perform(let operation, let number) = effect else { return effect }
            awaited = number
            return .begin(operation)
        }
    }

    /// Answers the newest operation with each answer in turn, and returns the last effects.
    @discardableResult
    func answer(_ answers: EngineAnswer...) -> [Effect] { answers.map { step(.answered(awaited, $0)) }.last ?? [] }

    /// Waits for the image's description.
    static func preparing(_ change: (inout ContainerNeeds) -> Void = { _ in }) -> TestContainer {
        var needs = ContainerNeeds(name: "web", image: image)
        change(&needs)
        let container = TestContainer()
        container.step(.prepare(needs))
        return container
    }

    /// Waits for the container's ID.
    static func creating(_ change: (inout ContainerNeeds) -> Void = { _ in }) -> TestContainer {
        let container = preparing(change)
        container.answer(.done, .done)
        container.step(.recordCreated(true))
        return container
    }

    /// Waits for the answer to the start of `c1`.
    static func starting() -> TestContainer {
        let container = creating()
        container.answer(.created("c1"))
        container.step(.start(obstacle: nil))
        return container
    }

    static func running() -> TestContainer {
        let container = starting()
        container.answer(.done, .state("running"))
        container.step(.programSought(.found(program, hasWatchdog: false)))
        container.step(.watchdogSpawned(nil))
        return container
    }
}

extension ContainerLifecycle.Effect {
    static func begin(_ operation: ContainerLifecycle.Operation) -> Self { .perform(operation, number: 0) }
    static func ask(_ request: EngineRequest) -> Self { begin(.engine(request)) }
    static let pause = begin(.wait(.milliseconds(50)))
}

extension EngineAnswer {
    static let silence = Self.failure(.unreachable("silence"))
    static func refused(_ status: Int) -> Self { .failure(.refused(status: status, "no")) }
    static func created(_ id: String) -> Self { .success(["Id": JSON(id)]) }

    /// A container whose image stops on SIGINT.
    static func state(_ status: String, code: Int = 0) -> Self {
        let state: JSON = [
            "Status": JSON(status), "Running": JSON(status == "running"), "Pid": 7, "ExitCode": JSON(code),
        ]
        return .success(["Id": "c1", "State": state, "Config": ["StopSignal": "SIGINT"]])
    }
}

func record(_ lines: String...) -> ContainerRecord { ContainerRecord(parsing: lines.joined(separator: "\n")) }
