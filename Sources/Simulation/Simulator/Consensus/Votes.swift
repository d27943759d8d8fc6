import Model
import Raft

/// A voter and a term, which together allow one vote.
struct Ballot: Hashable {
    let voter: MemberID
    let term: Term
}

/// The votes seen in the members' messages: no member votes for two candidates in a term (R2).
struct Votes {
    private var choices: [Ballot: MemberID] = [:]

    subscript(ballot: Ballot) -> MemberID? { choices[ballot] }

    /// The member that the sender votes for with `message`, if any; a vote request is a vote for the sender.
    static func choice(in message: RaftMessage) -> MemberID? {
        switch message.kind {
        case .vote: message.from
        case .voteResponse where !message.refused: message.to
        default: nil
        }
    }

    /// Records the vote in `message`, if any, and returns the violation that it causes, if any.
    mutating func recordVote(_ message: RaftMessage) -> String? {
        guard let choice = Self.choice(in: message) else { return nil }
        let earlier = choices.updateValue(choice, forKey: Ballot(voter: message.from, term: message.term))
        guard let earlier, earlier != choice else { return nil }
        return "R2: \(message.from) votes for \(earlier) and \(choice) in \(message.term)"
    }
}
