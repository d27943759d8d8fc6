import Model

/// Looks after the images that a node has pulled. On the loop's thread.
package protocol ImageKeeper: AnyObject {
    /// The folders in which the engine keeps images and containers, as far as they are known.
    var folders: [String] { get }
    /// The names and address ranges that the engine knows as insecure registries.
    var insecureRegistries: [String] { get }

    /// - Parameters:
    ///   - ask: sends a question to the leader, which may give no answer.
    ///   - inform: writes a line to the daemon's log.
    func startKeeping(ask: @escaping (ImageQuestion) -> Void, inform: @escaping (String) -> Void)
    func takeAnswer(_ answer: ImageAnswer)
}
