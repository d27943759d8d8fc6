import Model

/// Looks after the images that a node has pulled. On the loop's thread.
package protocol ImageKeeper: AnyObject {
    /// The folders in which the engine keeps images and containers, as far as they are known.
    var folders: [String] { get }

    /// - Parameter ask: sends a question to the leader, which may give no answer.
    func startKeeping(ask: @escaping (ImageQuestion) -> Void)
    func takeAnswer(_ answer: ImageAnswer)
}
