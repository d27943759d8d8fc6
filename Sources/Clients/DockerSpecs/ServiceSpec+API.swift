import DockerJSON
import Meanings
import Model
import Text
import Wire

extension ServiceSpec {
    /// The spec to store for the body of `POST /services/create` or `/services/ID/update`.
    ///
    /// An update is a three-way merge. The held spec is written and read again, which leaves what a client can know of
    /// it. Only where the body differs from that does the held spec change, so all that Docker's JSON can't say is kept.
    ///
    /// - Parameters:
    ///   - held: the service to update; `nil`: it is new, and its name may be empty.
    ///   - apiMinor: 41 for a request to `/v1.41`.
    /// - Throws: `invalid`, naming the member or label; `notFound` for a network.
    package init(apiJSON: JSON, held: Service?, networks: [Network], apiMinor: Int = .max) throws(Failure) {
        let service = held ?? Service()
        let old = service.spec ?? ServiceSpec()
        let names = (old.task ?? TaskSpec()).networkNames
        var given = try SpecReader(apiJSON, networks: networks, heldNetworks: names)
        let settings = try LabelSettings(from: old, to: given.spec)
        if held == nil {
            self = given.spec
            labels = given.labelsWithSpellings.storedLabels(held: nil)
        } else {
            let json = old.apiJSON(
                networks: networks, digest: service.imageDigest, insertsDefaults: given.hasInsertedDefaults)
            let shown = try SpecReader(json, networks: networks, heldNetworks: names)
            // Another name for the same image restarts no task, but its writer expects to see it.
            if !given.isReadBack, let image = given.spec.image, let stored = old.image, ImageName(image).means(stored) {
                given.spellings.record("Image", image, shown: Spellings(in: old.labels)["Image"] ?? stored)
            }
            var merge = Merge(
                result: settings.undoingRemoved(in: old), shown: shown.spec.known(at: apiMinor), given: given.spec)
            merge.mergeService(digest: service.imageDigest)
            self = merge.result
            labels = old.labels.changed(from: shown.labelsWithSpellings, to: given.labelsWithSpellings)
        }
        try settings.applyLabels(to: &self)
    }

    private var image: String? { task?.container?.image }

    /// The spec without the fields that a client of an older API drops when it reads one.
    private func known(at minor: Int) -> ServiceSpec {
        var task = task ?? TaskSpec()
        var program = task.program ?? ProgramSpec()
        for option in PlainOption.all where minor < option.apiMinor ?? 0 {
            option.copy(from: ProgramSpec(), to: &program)
        }
        if minor < 44 { program.health?.startIntervalMilliseconds = 0 }
        if minor < 41 {
            program.ulimits = []
            program.capabilitiesAdded = []
            program.capabilitiesDropped = []
            task.limits?.pids = 0
        }
        if minor < 40 {
            program.sysctls = StringMap()
            task.placement?.maxReplicas = 0
        }
        task.program = program
        var spec = self
        spec.task = task
        return spec
    }
}

extension SpecReader {
    fileprivate var labelsWithSpellings: StringMap {
        StringMap(sorting: spec.labels.apiLabels.pairs + spellings.labels)
    }
}
