import Identity
import Model
import Sealing
import Wire

@testable import Raft
@testable import RaftLog
@testable import Store

extension MessageKind {
    /// Every message of `proto/`. Each has its own call, so that it gets a specialised decoder, as in the product.
    static let all: [MessageKind] = [
        .of(Bootstrap.self), .of(CreateSecret.self), .of(UpdateSecret.self), .of(RemoveSecret.self),
        .of(CreateConfig.self), .of(RemoveConfig.self), .of(CreateService.self), .of(UpdateService.self),
        .of(RemoveService.self), .of(AddNode.self), .of(UpdateNode.self), .of(RemoveNode.self),
        .of(NodeObservation.self), .of(ObserveNodes.self), .of(ApproveMember.self), .of(TaskChange.self),
        .of(UpdateProgress.self), .of(ImagePin.self), .of(ChangeTasks.self), .of(RotateToken.self), .of(Outcome.self),
        .of(Proposal.self),
        .of(Reply.self), .of(Joined.self), .of(ShownToken.self), .of(MemberStatus.self), .of(ClusterStatus.self),
        .of(ShownNode.self), .of(NodeList.self), .of(ShownSecret.self), .of(SecretList.self), .of(ShownConfig.self),
        .of(ConfigList.self), .of(ShownService.self), .of(ServiceList.self), .of(ShownTask.self), .of(TaskList.self),
        .of(Request.self), .of(GetStatus.self), .of(InitCluster.self), .of(JoinCluster.self), .of(LeaveCluster.self),
        .of(GetJoinToken.self), .of(ListObjects.self), .of(Filter.self), .of(ChangeNode.self), .of(DeleteNode.self),
        .of(PutSecret.self), .of(ReplaceSecret.self), .of(DeleteObject.self), .of(PutConfig.self), .of(PutService.self),
        .of(ReplaceService.self), .of(ListTasks.self), .of(Entry.self), .of(HardState.self), .of(Configuration.self),
        .of(Failure.self), .of(LinkParameters.self), .of(ResponderPayload.self), .of(InitiatorPayload.self),
        .of(Welcome.self), .of(Goodbye.self), .of(Ping.self), .of(Pong.self), .of(Credit.self), .of(Enrol.self),
        .of(EnrolAnswer.self), .of(ClusterKeys.self), .of(ClusterKeysStored.self), .of(Actor.self),
        .of(ClusterSpec.self), .of(JoinToken.self), .of(IssuingKey.self), .of(KeyEpoch.self), .of(Cluster.self),
        .of(ConfigSpec.self), .of(Config.self), .of(Meta.self), .of(NodeSpec.self), .of(NodeDescription.self),
        .of(NodeStatus.self), .of(Node.self), .of(ManagerAddress.self), .of(Driver.self), .of(SecretSpec.self),
        .of(StoredVersion.self), .of(Secret.self), .of(FileTarget.self), .of(SecretReference.self),
        .of(ConfigReference.self), .of(Mount.self), .of(HealthCheck.self), .of(Ulimit.self), .of(ProgramSpec.self),
        .of(ReplicatedMode.self), .of(GlobalMode.self), .of(UpdateConfig.self), .of(ServiceSpec.self),
        .of(UpdateStatus.self), .of(Service.self), .of(TaskStatus.self), .of(StoredTask.self), .of(ContainerSpec.self),
        .of(NetworkAttachment.self), .of(Resources.self), .of(RestartPolicy.self), .of(Placement.self),
        .of(TaskSpec.self), .of(AssignedValue.self), .of(AssignedConfig.self), .of(RemovedValue.self),
        .of(AssignmentChange.self), .of(RemovedTask.self), .of(RemovedConfig.self), .of(Assignment.self),
        .of(HeldVersion.self), .of(AssignmentApplied.self), .of(TaskReport.self), .of(ReportTasks.self),
        .of(ReportTasksAnswer.self), .of(ExecStart.self), .of(ExecInput.self), .of(ExecOutput.self),
        .of(ExecResize.self), .of(ExecSignal.self), .of(ExecExit.self), .of(LogsStart.self), .of(LogsSource.self),
        .of(LogsChunk.self),
        .of(LogsPosition.self),
        .of(LogLine.self), .of(LogsEnd.self), .of(GetUsage.self), .of(TaskUsage.self), .of(WatchEvents.self),
        .of(ClusterEvent.self), .of(EventList.self),
        .of(Register.self), .of(Registered.self),
        .of(Redirect.self), .of(Heartbeat.self), .of(HeartbeatAnswer.self), .of(Unregistered.self),
        .of(SnapshotOffer.self), .of(SnapshotChunk.self), .of(SnapshotAnswer.self), .of(SnapshotMark.self),
        .of(Certificate.self),
        .of(CertificateBody.self), .of(EpochKey.self), .of(ClusterKeyring.self), .of(Keyring.self),
        .of(SealedKeyring.self), .of(SealedDelivery.self), .of(ValueEnvelope.self), .of(RaftMessage.self),
        .of(MemberPosition.self), .of(LogPosition.self),
        .of(LogEntry.self), .of(LogMark.self), .of(LogRecord.self), .of(StoreHead.self), .of(RequestBatch.self),
        .of(RequestRecord.self), .of(SavedStaged.self), .of(StoreEnd.self), .of(NodeIdentity.self), .of(TaskNote.self),
        .of(DialBulk.self), .of(StagedSecret.self), .of(StagedConfig.self), .of(StagedService.self),
        .of(StagePiece.self), .of(PublishStack.self), .of(PutPiece.self), .of(DeployStack.self),
        .of(BackupRecipient.self), .of(CreateBackup.self), .of(BackupChunk.self), .of(RestoreCluster.self),
        .of(NoteBackup.self), .of(BackupRecord.self), .of(BackupHead.self),
        .of(ChangeCluster.self), .of(ClusterKeysWanted.self), .of(Credential.self), .of(GetUnlockKey.self),
        .of(KeySlot.self), .of(KeyState.self), .of(KeyStatus.self), .of(LockPolicy.self), .of(Renew.self),
        .of(RenewNode.self), .of(RenewalDue.self), .of(Renewed.self), .of(Rewrap.self), .of(RootTransition.self),
        .of(TurnKeys.self), .of(UnlockAnswer.self), .of(UnlockNode.self),
        .of(AssignedVersions.self), .of(ChangePreview.self), .of(ChangeRollout.self), .of(Exposure.self),
        .of(HookResult.self), .of(HookStatus.self), .of(PlannedObject.self), .of(PlannedTask.self),
        .of(PreviewChange.self), .of(Reaction.self), .of(Release.self), .of(ReplaceConfig.self), .of(Rollout.self),
        .of(RolloutBatch.self), .of(RolloutList.self), .of(RolloutPosition.self), .of(RolloutProgress.self),
        .of(RolloutSpec.self), .of(RolloutStep.self), .of(ShownRollout.self), .of(SourceVersion.self),
        .of(Standing.self), .of(SteerRollout.self), .of(TaskTrouble.self), .of(UpdateConfigData.self),
        .of(VersionChange.self), .of(VersionRange.self), .of(DeployedVersion.self),
        .of(AuditRecord.self), .of(AuditHead.self), .of(AuditChunk.self), .of(ReadAudit.self), .of(AuditPage.self),
        .of(NodeCounts.self), .of(RaiseLevel.self), .of(RecordExec.self),
        .of(JobRun.self), .of(CreateNetwork.self), .of(MoveNetwork.self), .of(RemoveNetwork.self), .of(PutNetwork.self), .of(ConvertNetwork.self), .of(ShownNetwork.self), .of(NetworkList.self), .of(NetworkSpec.self), .of(Network.self), .of(NetworkAddress.self), .of(TaskNetwork.self), .of(NodeNetwork.self), .of(PortConfig.self), .of(LogDriver.self), .of(DNSConfig.self), .of(Device.self), .of(JobSpec.self), .of(JobStatus.self), .of(NetworkRow.self), .of(NetworkPeer.self), .of(ServiceEndpoint.self), .of(ServiceNames.self), .of(TaskEndpoint.self),
    ]
}
