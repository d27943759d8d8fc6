import Logging
import Model
import Platform
import RaftLog
import Storage

// MARK: - Finding damage in a snapshot while the state is still in memory

extension Member {
    /// Reads the snapshot, and then its second copy if it has one. Damage in either calls for a new snapshot.
    func scrubSnapshot(_ mark: LogMark) {
        let name = SnapshotFile.name(mark)
        let finish = { [weak self] (error: LogError?) in
            if let error { self?.foundUnreadable(mark, error) }
            self?.stepStorage(.scrubbed(mark))
        }
        scrubFile(name, of: mark) { [weak self] error in
            guard error == nil else { return finish(error) }
            let copy = SnapshotCopy.name(of: name)
            self?.scrubFile(copy, of: mark) { finish($0 == .missing(file: copy) ? nil : $0) }
        }
    }

    /// - Parameter done: called with the damage that was found, if any.
    private func scrubFile(_ name: String, of mark: LogMark, done: @escaping (LogError?) -> Void) {
        let keys = keys(toRead: mark)
        let source = SnapshotSource { [files = snapshots.reopened, identity] () throws(LogError) in
            try SnapshotReader(files, identity: identity, keys: keys, name: name)
        }
        scrubPortions(of: source, upTo: SnapshotWriting.portionBytes, done: done)
    }

    private func scrubPortions(of source: SnapshotSource, upTo offset: UInt64, done: @escaping (LogError?) -> Void) {
        snapshotting.submit(
            { Result { () throws(LogError) in try source.nextPortion(from: offset) } },
            done: { [weak self] result in
                guard let self, !isStopped else { return }
                switch result {
                case .success(.some): scrubPortions(of: source, upTo: offset + SnapshotWriting.portionBytes, done: done)
                case .success(nil): done(nil)
                // An error such as too many open files says nothing about the snapshot.
                case .failure(.failed(_, let code)) where code != FileError.unreadableCode: done(nil)
                case .failure(let error): done(error)
                }
            })
    }

    func foundUnreadable(_ mark: LogMark, _ error: LogError) {
        let why = Failure(logError: error, stateDirectory: stateDirectory).message
        logger.error("a snapshot can't be read; taking a new one: \(why)")
        stepStorage(.unreadable(mark))
    }
}
