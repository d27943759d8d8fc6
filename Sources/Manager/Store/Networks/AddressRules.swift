import Model

/// Which subnet a network gets, and which addresses and ports a service and its tasks get. Writes nothing.
package struct AddressRules {
    let settings: ClusterSpec
    let networks: OrderedMap<NetworkID, Network>
    let index: NetworkIndexes
    let nodes: OrderedMap<NodeID, Node>
    let nodesByName: NodeNames
    let services: OrderedMap<ServiceID, Service>
    let tasks: OrderedMap<TaskID, StoredTask>
    let tasksByNode: OrderedMap<CompositeKey<NodeID, TaskID>, Present>
}

extension ReplicatedStore {
    /// Don't keep the rules across a write, which would then copy the tables.
    package var addressRules: AddressRules {
        AddressRules(
            settings: cluster?.spec ?? ClusterSpec(), networks: networks, index: indexes.networks, nodes: nodes,
            nodesByName: indexes.nodes.byName, services: services, tasks: tasks, tasksByNode: indexes.tasks.byNode)
    }
}
