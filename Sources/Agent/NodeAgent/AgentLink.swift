import Bytes
import Model
import Wire

/// Carries an agent's frames to the leader, and opens its deliveries.
///
/// After `hangUp` the driver gets no more events of that link. `dialManager` is answered once, by `linkConnected` or
/// `linkLost`. All calls are on the loop's thread, and may be answered before they return.
package protocol AgentLink: AnyObject {
    func dialManager(_ manager: ManagerAddress)
    func hangUp()
    /// Queues a message; a body longer than a worker's frame travels in parts.
    func sendFrame(_ type: FrameType, stream: UInt32, flags: FrameFlags, _ body: Bytes)
    /// Returns credit to the other end for input of `stream` that a task has consumed.
    func returnCredit(_ bytes: Int, of stream: UInt32)
    /// Bytes of `stream` that were sent and wait for credit or for the channel.
    func heldBytes(of stream: UInt32) -> Int
    /// Closes `stream`: nothing more is sent or accepted on it.
    func closeStream(_ stream: UInt32)
    /// Saves the managers to dial at the next start.
    func rememberManagers(_ managers: [ManagerAddress])
    /// Opens a delivery, perhaps off the loop; `done` runs on the loop, with `nil` if it can't be opened.
    func openDelivery(_ value: AssignedValue, done: @escaping (SecretBox?) -> Void)
}
