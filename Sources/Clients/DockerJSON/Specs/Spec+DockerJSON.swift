import Model
import Text

// A spec and its parts as `conclave inspect` shows them.

extension ServiceSpec {
    package var dockerJSON: JSON { SpecWriter.inspect.serviceJSON(self) }
}

extension TaskSpec {
    package var dockerJSON: JSON { SpecWriter.inspect.taskJSON(self) }
}

extension ProgramSpec {
    /// The members of a task's `ContainerSpec` except the image and its labels; the whole of its `ProgramSpec`.
    package var dockerMembers: JSONObject {
        SpecWriter.inspect.containerJSON(self, in: nil, isFromStackFile: false).object ?? JSONObject()
    }
}

extension RestartPolicy {
    package var dockerJSON: JSON { SpecWriter.inspect.restartJSON(self) }
}

extension Mount {
    package var dockerJSON: JSON { SpecWriter.inspect.mountJSON(self) }
}

extension [PortConfig] {
    package var dockerJSON: JSON { .array(map(SpecWriter.inspect.portJSON)) }
}
