import Bytes
import Wire

/// Every message of this module, for checks that apply to all of them: the schema in `proto/`, and round trips.
public enum MessageRegistry {
    public static let messages: [any Message.Type] = {
        var collector = MessageCollector()
        for root in roots { collector.collect(root) }
        return collector.messages
    }()

    /// The messages that are not a field of another. A test finds messages that are in `proto/` but are not reached.
    private static let roots: [any Message.Type] = [
        Outcome.self, Proposal.self, Reply.self, Request.self, BackupChunk.self, Entry.self, HardState.self,
        ResponderPayload.self, InitiatorPayload.self, Welcome.self, Goodbye.self, Ping.self, Pong.self, DialBulk.self,
        Credit.self, ClusterKeys.self, ClusterKeysStored.self, Assignment.self, AssignmentApplied.self,
        ReportTasks.self, ReportTasksAnswer.self, ExecStart.self, ExecInput.self, ExecOutput.self, ExecResize.self,
        ExecSignal.self, ExecExit.self, LogsStart.self, LogsSource.self, LogsChunk.self, LogsEnd.self, GetUsage.self,
        TaskUsage.self, CheckPaths.self, TriedPath.self, PathReport.self, SurveyEngine.self, SurveyedContainer.self,
        EngineSurvey.self, GetLastOutput.self, LastOutput.self, Register.self, Registered.self, Redirect.self,
        Heartbeat.self, HeartbeatAnswer.self,
        Unregistered.self, SnapshotOffer.self, SnapshotChunk.self, SnapshotAnswer.self, NodeIdentity.self,
        TaskNote.self, BackupHead.self, ClusterKeysWanted.self, UnlockAnswer.self, RenewalDue.self, Renew.self,
        Renewed.self, UserContext.self, AuthorityState.self, AuthorityStep.self, ShownAuthority.self, NodeLock.self,
        StackAllowances.self, PastUse.self, ImageQuestion.self, ImageAnswer.self, FormerKey.self, Holding.self,
    ]
}

/// Finds the messages that a message's fields hold, at any depth.
private struct MessageCollector: Coder, OneOfCoder {
    private(set) var messages: [any Message.Type] = []

    mutating func collect(_ type: Any.Type) {
        guard let type = type as? any Message.Type, !messages.contains(where: { $0 == type }) else { return }
        messages.append(type)
        var message = type.init()
        // Only a coder throws, and this one does not.
        try? message.fields(&self)
    }

    mutating func singular<K: Kind>(_: K.Type, _: UInt32, _: StaticString, _: inout K.Value) { collect(K.Value.self) }
    mutating func optional<K: Kind>(_: K.Type, _: UInt32, _: StaticString, _: inout K.Value?) { collect(K.Value.self) }

    mutating func repeated<K: Kind>(_: K.Type, _: UInt32, _: StaticString, _: inout [K.Value], packed: Bool) {
        collect(K.Value.self)
    }

    mutating func map<K: Kind, V: Kind>(
        _: K.Type, _: V.Type, _: UInt32, _: StaticString, _: inout SortedMap<K.Value, V.Value>
    ) where K.Value: MapKey {
        collect(V.Value.self)
    }

    mutating func oneof<T: OneOf>(_: StaticString, _ value: inout T?) throws(WireError) { try T.members(&self, &value) }

    mutating func member<K: Kind, T: OneOf>(
        _: K.Type, _: UInt32, _: StaticString, _: inout T?, _: (consuming K.Value) -> T, _: (T) -> K.Value?
    ) {
        collect(K.Value.self)
    }

    func secret(_: UInt32, _: StaticString, _: inout SecretBox?) {}
    func unknown(_: inout UnknownFields) {}
}
