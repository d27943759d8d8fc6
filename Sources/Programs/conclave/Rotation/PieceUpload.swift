import CommandLine
import Meanings
import Model
import Wire

/// The pieces of a stack or a set on their way into the cluster, where they are invisible until they are published.
struct PieceUpload {
    private let session: Session
    /// The request that publishes them.
    var deploy: DeployStack

    /// - Parameters:
    ///   - stack: empty for a set.
    ///   - isWhole: whether all of the stack follows, so that the rest may be pruned.
    init(stack: String, isWhole: Bool = true, _ session: Session) throws(Failure) {
        self.session = session
        var generator = SystemRandomNumberGenerator()
        deploy = DeployStack {
            $0.deployment = DeploymentID(random: &generator)
            $0.stack = stack
            $0.set = stack.isEmpty
        }
        deploy.prune = isWhole && session.parsed.has("prune")
        deploy.rollout = try RolloutFlags.rolloutSpec(session)
        deploy.rollout?.triesSeeds = !session.parsed.has("force")
    }

    mutating func stagePiece(_ piece: PieceContent) throws(Failure) { try stage(PutPiece { $0.piece = piece }) }
    mutating func stageNetwork(_ network: PutNetwork) throws(Failure) { try stage(PutPiece { $0.network = network }) }

    private mutating func stage(_ piece: PutPiece) throws(Failure) {
        var piece = piece
        piece.deployment = deploy.deployment
        piece.set = deploy.set
        _ = try session.askDaemon(.putPiece(piece))
        deploy.pieces += 1
    }

    func publishPieces() throws(Failure) -> Reply { try session.askDaemon(.deployStack(deploy)) }

    /// Shows what publishing would do, and drops the pieces; returns the exit code.
    func previewPieces(fields: [String: [String]] = [:]) throws(Failure) -> Int32 {
        defer { discardPieces() }
        return try session.showPreview(PreviewChange { $0.stack = deploy }, fields: fields)
    }

    /// Cancels the upload by overstating its number of pieces, so that the cluster drops it.
    func discardPieces(after failure: Failure? = nil) {
        guard deploy.pieces > 0, failure?.leavesOutcomeUnknown != true else { return }
        var end = deploy
        end.pieces = .max
        _ = try? session.askDaemon(.deployStack(end))
    }
}
