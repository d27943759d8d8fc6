import Model

extension Secret {
    package var lastRotation: Timestamp? { rotation?.last.unlessZero }

    package func isRotationOverdue(at time: Timestamp) -> Bool {
        guard let rotation, !rotation.isServerStopped, let due = nextRotation, due <= time else { return false }
        let late = max(due, rotation.serverStarted).adding(milliseconds: RotationStatus.graceMilliseconds)
        return min(late, self[version: completed]?.expires.unlessZero ?? late) <= time
    }
}
