import Bytes
import Containers
import DockerJSON
import Meanings
import Model
import Platform
import Text
import Wire

/// Keeps the node's `ImageLedger` in the state directory, and removes the images that the leader no longer needs.
///
///     rest ──a minute, or a pull──▶ measure the disk ──short, or an hour──▶ list ──▶ ask ──answer──▶ remove ──▶ rest
///
/// Every question also reports which of the leader's doubted images the node lacks, and how untried logins have fared.
final class PulledImages: ImageKeeper {
    private(set) var folders: [String] = []
    private var ledger: ImageLedger
    private let file: StateFile
    private let host: any Host
    private let finder: EngineFinder
    private let removesImages: Bool
    private var ask: (ImageQuestion) -> Void = { _ in }
    private var inform: (String) -> Void = { _ in }
    private var timer: (any Platform.Timer)?
    private var isBusy = false
    /// Whether a pull has ended during the present round.
    private var isDue = false
    private var reviewed: Moment?
    /// The candidates of the question that waits for its answer.
    private var offered: (candidates: [ImageLedger.Candidate], at: Moment)?
    private var doubted: [String] = []
    /// The images that the engine has refused to remove since the last hourly review.
    private var stuck: Set<String> = []
    /// For the next question. If that is lost, the next pull tries the login again.
    private var verdicts: (accepted: [SourceVersion], refused: [SourceVersion]) = ([], [])

    private static let pauses = (
        first: Duration.seconds(10), usual: Duration.seconds(60), review: Duration.seconds(3600)
    )
    /// An answer says what was needed when it was given, so removals begin only this soon after the question.
    private static let answerLife = Duration.seconds(5)

    init(host: any Host, finder: EngineFinder, options: ContainerRunner.Options) {
        self.host = host
        self.finder = finder
        removesImages = options.removesImages
        file = StateFile("\(options.stateDirectory)/pulled-images", on: host)
        ledger = ImageLedger(file.read(ImageQuestion.self)?.candidates ?? [])
    }

    private var engine: Engine? { finder.reason == nil ? finder.contact?.engine : nil }

    var insecureRegistries: [String] { engine?.info?.insecureRegistries ?? [] }

    private func update<Value>(_ change: (inout ImageLedger) -> Value) -> Value {
        defer { file.save(ImageQuestion { $0.candidates = ledger.rows }) }
        return change(&ledger)
    }

    /// Pulls an image, and notes it unless the engine had it already.
    func pull(
        _ name: ImageName, credentials: SecretBox?, of login: SecretID, _ engine: Engine,
        done: @escaping (EngineAnswer) -> Void
    ) {
        engine.send(.inspectImage(name)) { [self] before in
            sendPull(of: name, credentials: credentials, of: login, engine) { [self] answer in
                done(answer)
                guard case .success(let digest) = answer else { return }
                // Without an answer, the image may be somebody else's.
                if case .failure(let error) = before, !error.isMissing { return }
                engine.send(.inspectImage(name)) { [self] after in
                    guard case .success(let image) = after else { return }
                    let time = host.time.wallClock
                    update {
                        $0.notePull(of: name, before: try? before.get(), after: image, digest: digest.string, at: time)
                    }
                    if isBusy { isDue = true } else { rest(for: .zero) }
                }
            }
        }
    }

    /// Tries an untried login before the stored one, so that the task starts if either works.
    private func sendPull(
        of name: ImageName, credentials: SecretBox?, of login: SecretID, _ engine: Engine,
        done: @escaping (EngineAnswer) -> Void
    ) {
        guard let pair = credentials.flatMap({ LoginPair($0) }) else {
            return engine.send(.pullImage(name), credentials: credentials, done: done)
        }
        let untried = SourceVersion(.secret(login), pair.version)
        engine.send(.pullImage(name), credentials: pair.untried) { [self] first in
            guard case .failure(let error) = first else {
                verdicts.accepted.append(untried)
                return done(first)
            }
            // An engine that does not answer would not answer the second request either.
            guard error.status != nil else { return done(first) }
            let isRefused = RegistryRefusal(engineMessage: "\(error)") == .login
            engine.send(.pullImage(name), credentials: pair.stored) { [self] second in
                guard case .success = second else { return done(isRefused ? second : first) }
                if error.meansMissingImage { verdicts.refused.append(untried) }
                done(second)
            }
        }
    }

    // MARK: - Asking

    func startKeeping(ask: @escaping (ImageQuestion) -> Void, inform: @escaping (String) -> Void) {
        self.ask = ask
        self.inform = inform
        rest(for: Self.pauses.first)
    }

    private func rest(for pause: Duration) {
        isBusy = false
        timer?.cancel()
        timer = host.time.after(exchange(&isDue, with: false) ? .zero : pause) { [weak self] in self?.beginRound() }
    }

    private func beginRound() {
        guard let engine else { return rest(for: Self.pauses.usual) }
        isBusy = true
        offered = nil
        // Docker reloads its insecure registries while it runs. Podman's answer is costly.
        engine.readInfo(isFresh: !engine.isPodman) { [self] info in
            folders = (try? info.get())?.folders ?? folders
            findLacking(among: doubted[...], [], engine) { [self] lacking in
                findCandidates(engine) { [self] candidates in
                    offered = candidates.isEmpty ? nil : (candidates, host.time.now)
                    rest(for: Self.pauses.usual)
                    var question = ImageQuestion {
                        $0.candidates = candidates.map(\.image)
                        $0.lacking = lacking
                    }
                    (question.acceptedLogins, question.refusedLogins) = exchange(&verdicts, with: ([], []))
                    ask(question)
                }
            }
        }
    }

    /// Docker's containerd store may know an image only by its bare digest.
    private func findLacking(
        among images: ArraySlice<String>, _ found: [String], _ engine: Engine, done: @escaping ([String]) -> Void
    ) {
        guard let image = images.first else { return done(found) }
        func inspect(_ name: String, then next: @escaping (_ isMissing: Bool) -> Void) {
            guard ImageName(name).isValid else { return next(false) }
            engine.send(.inspectImage(ImageName(name))) {
                if case .failure(let error) = $0 { next(error.isMissing) } else { next(false) }
            }
        }
        let proceed = { [self] (isMissing: Bool) in
            findLacking(among: images.dropFirst(), found + (isMissing ? [image] : []), engine, done: done)
        }
        inspect(image) { isMissing in
            guard isMissing, !engine.isPodman, let digest = ImageName(image).digest else { return proceed(isMissing) }
            inspect(digest, then: proceed)
        }
    }

    private func findCandidates(_ engine: Engine, done: @escaping ([ImageLedger.Candidate]) -> Void) {
        guard removesImages, !ledger.rows.isEmpty else { return done([]) }
        measureDisks { [self] isShort in
            let isReview = reviewed.map { host.time.now - $0 >= Self.pauses.review } ?? true
            guard isShort || isReview else { return done([]) }
            if isReview {
                reviewed = host.time.now
                stuck = []
            }
            let listed = ledger.rows
            engine.send(.listImages) { [self] images in
                engine.send(.listAllContainers) { [self] containers in
                    guard case .success(let images) = images, images.array != nil,
                        case .success(let containers) = containers,
                        containers.array != nil
                    else { return done([]) }
                    let all = update {
                        $0.review(listed, images: images, containers: containers, at: host.time.wallClock)
                    }
                    let due = all.filter { (isShort || $0.isExpired) && !stuck.contains($0.image.id) }
                    done(Array(due.prefix(ImageQuestion.mostCandidates)))
                }
            }
        }
    }

    private func measureDisks(done: @escaping (_ isShort: Bool) -> Void) {
        let files = host.files
        let folders = folders
        host.work.diskJob({ folders.compactMap(files.diskUsage).contains(where: ImageLedger.isShort) }, done: done)
    }

    // MARK: - Removing

    func takeAnswer(_ answer: ImageAnswer) {
        let asked = Array(answer.doubted.prefix(ImageAnswer.mostDoubted))
        if !Set(asked).isSubset(of: exchange(&doubted, with: asked)) { isDue = true }
        guard !isBusy else { return }
        guard let (candidates, at) = offered.take(), let engine else { return isDue ? rest(for: .zero) : () }
        isBusy = true
        timer?.cancel()
        remove(candidates.filter { answer.unneeded.contains($0.image.id) }[...], until: at + Self.answerLife, engine)
    }

    private func remove(_ candidates: ArraySlice<ImageLedger.Candidate>, until end: Moment, _ engine: Engine) {
        guard let next = candidates.first else { return rest(for: Self.pauses.usual) }
        guard host.time.now < end else {
            reviewed = nil
            return rest(for: Self.pauses.first)
        }
        measureDisks { [self] isShort in
            // The image may have been pulled again since the question.
            guard isShort || next.isExpired,
                ledger.rows.contains(where: { $0.id == next.image.id && $0.used == next.image.used })
            else { return remove(candidates.dropFirst(), until: end, engine) }
            send(next.removals[...], engine) { [self] isGone in
                if isGone {
                    update { $0.forget(next.image.id) }
                    let why = next.isExpired ? "no container has used it for seven days" : "the disk is short"
                    inform(
                        "an image that no service needs was removed, since \(why): \(next.image.names.joined(separator: " "))"
                    )
                } else {
                    stuck.insert(next.image.id)
                }
                remove(candidates.dropFirst(), until: end, engine)
            }
        }
    }

    private func send(_ requests: ArraySlice<EngineRequest>, _ engine: Engine, done: @escaping (_ isGone: Bool) -> Void)
    {
        guard let request = requests.first else { return done(true) }
        engine.send(request) { [self] answer in
            if case .failure(let error) = answer, !error.isMissing { return done(false) }
            send(requests.dropFirst(), engine, done: done)
        }
    }
}
