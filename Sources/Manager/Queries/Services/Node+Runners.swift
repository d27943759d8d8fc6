import Meanings
import Model

extension Node {
    /// Whether the node can run this kind of task now, such as a container or a host program.
    package func hasRunner(for spec: TaskSpec) -> Bool { description?.runners.contains(spec.runner) ?? false }
}
