import Model
import Wire

// MARK: - Moves from Docker Swarm

extension ReplicatedStore {
    /// The moves that have begun and not ended, the longest silent first. A stack is in at most one of them.
    package var swarmMoves: [MoveRecord] { cluster?.moves ?? [] }

    /// Begins, continues or ends the move of some stacks.
    mutating func noteSwarmMove(_ command: ChangeCluster, _ at: ApplyContext) throws(Failure) -> Outcome {
        var moves = swarmMoves(without: command.endedMoves + (command.move?.stacks ?? []))
        if var move = command.move {
            guard !move.stacks.isEmpty, !move.stacks.contains("") else {
                throw Failure(.invalid, "a move needs the names of its stacks")
            }
            move.heard = at.time
            moves.append(move)
        }
        guard moves.map(\.encodedSize).reduce(0, +) <= StoreLimits.moveBytes else {
            throw Failure(
                .conflict, "the cluster can't remember so many moves at once",
                try: "finish those that conclave status lists, or move fewer stacks at a time")
        }
        // A command repeats its record every few seconds, which is no news for those who watch the cluster.
        cluster?.moves = moves
        return Self.successOutcome(cluster?.id ?? .none, at)
    }

    /// A move that was finished by hand, or whose journal is lost, has no command that could end it. Its acceptance ends
    /// it instead of muting it, so that a later move of the same stack is reported again.
    mutating func acceptSwarmMove(of stack: ProblemObject, _ at: ApplyContext) throws(Failure) -> Outcome {
        try noteSwarmMove(ChangeCluster { $0.endedMoves = [stack.name] }, at)
    }

    private func swarmMoves(without stacks: [String]) -> [MoveRecord] {
        let gone = Set(stacks)
        return swarmMoves.compactMap { move in
            var move = move
            move.stacks.removeAll(where: gone.contains)
            return move.stacks.isEmpty ? nil : move
        }
    }
}
