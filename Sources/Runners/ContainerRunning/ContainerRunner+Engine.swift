import Containers
import DockerJSON
import Model
import Platform
import Text
import UnnamedVolumes

// MARK: - What only an engine can do

extension ContainerRunner: ContainerEngine {
    package var fault: Fault? {
        guard finder.isKnown, finder.socket != nil else { return nil }
        return unavailable.map { Fault(.engineFailed, text: $0) }
    }

    package var volumes: NodeVolumes? { volumeWatch.volumes }
    package var volumesFault: Fault? { unavailable == nil ? volumeWatch.fault : nil }
    package var images: (any ImageKeeper)? { pulled }
    package var unnamedVolumes: (any UnnamedVolumeKeeper)? { unnamed }
    package var keptLinks: [KeptLink] { binds.refusedLinks }
    package var rootOwner: (uid: UInt32, gid: UInt32) { finder.contact?.rootOwner ?? (0, 0) }

    package func refreshSettings(done: @escaping () -> Void) { finder.whenCurrent(done) }

    package func listPlaces(done: @escaping (EnginePlaces?) -> Void) {
        guard unavailable == nil, let engine else { return done(nil) }
        engine.send(.listVolumes) { [weak self] volumes in
            guard case .success(let volumes) = volumes else { return done(nil) }
            self?.volumeWatch.takeList(volumes)
            engine.send(.listRunning) { running in
                var places = EnginePlaces(volumes: volumes, containers: (try? running.get()) ?? .null)
                self?.engineVolumes.findDisk { disk in
                    places.disk = disk
                    done(places)
                }
            }
        }
    }

    package func surveyEngine(examining ids: Set<String>, done: @escaping (EngineSurvey) -> Void) {
        guard let contact = finder.contact else {
            return done(unavailable.map { EngineSurvey(failure: Failure(.unavailable, $0)) } ?? .noEngine)
        }
        EngineSurveyor(contact, unnamed, host: host, done: done).startSurvey(examining: ids)
    }

    package func hasMoved(_ tag: String, from image: String, done: @escaping (Bool) -> Void) {
        guard let engine, ImageName(tag).isValid, !image.isEmpty else { return done(false) }
        engine.send(.inspectImage(ImageName(tag))) { done((try? $0.get())?.isImage(image) == false) }
    }

    package func abandonPreparation(of task: TaskID) { tasks[task]?.abandonPull() }

    package func findStrangers(in task: TaskID, done: @escaping (Bool) -> Void) {
        guard let engine, let id = tasks[task]?.runningContainer else { return done(false) }
        engine.send(.inspectContainer(id)) { [weak self] answer in
            let running = ((try? answer.get())?["ExecIDs"]?.array ?? []).compactMap(\.string)
            done(running.contains { self?.tasks[task]?.ownExecs.contains($0) == false })
        }
    }
}
