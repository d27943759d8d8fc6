import Model
import SharedRules
import Store
import Wire

// Decides whether a user may deploy a stack, or roll a deploy back.
//
// A client uploads each object as a *piece*, and then *publishes* all pieces with one command. A *set* travels the same
// way: new versions of several secrets and configs that change together.

extension Rights {
    /// Checks only whose object a piece is, so that publishing can name all missing allowances at once.
    func checkOwner(of piece: StagedPiece) throws(Failure) {
        let (kind, name, labels, owner) = describe(piece)
        if let owner, grantedRole(on: owner) >= .view, kind != "network" {
            return try require(.deploy, on: owner, to: "change \(kind) \(name)")
        }
        guard kind != "network" else {
            return try require(.deploy, on: labels[StackLabel.namespace] ?? "", to: "deploy its stack")
        }
        let stack = try stack(ofNew: kind, name, labels)
        // The leader would compare the piece's value with those of that secret.
        guard owner == nil else {
            throw Failure(
                .conflict, "\(kind) \(name) exists and does not belong to stack \(stack)", try: "another name")
        }
    }

    /// What a piece is, and whose object it would replace.
    ///
    /// - Returns: as `owner`, the stack of the object that has the piece's name; `nil`: there is no such object.
    private func describe(_ piece: StagedPiece) -> (kind: String, name: String, labels: StringMap, owner: String?) {
        switch piece {
        case .secret(let staged):
            let spec = staged.spec ?? SecretSpec()
            return ("secret", spec.name, spec.labels, store.secret(named: spec.name)?.stack)
        case .config(let staged):
            let spec = staged.spec ?? ConfigSpec()
            return ("config", spec.name, spec.labels, store.config(named: spec.name)?.stack)
        case .service(let staged):
            let spec = staged.spec ?? ServiceSpec()
            return ("service", spec.name, spec.labels, store.service(named: spec.name)?.stack)
        case .network(let staged):
            let spec = staged.spec ?? NetworkSpec()
            return ("network", spec.name, spec.labels, store.network(named: spec.name).map { $0.meta?.stack ?? "" })
        }
    }

    /// Checks all pieces, and names every missing allowance in one refusal.
    func check(_ publish: PublishStack) throws(Failure) {
        // The store refuses both, and an incomplete deployment is how a client discards its pieces.
        guard let pieces = store.deployment(publish.deployment, of: actor)?.pieces, pieces.count == publish.pieces
        else {
            return
        }
        guard !publish.set else {
            for piece in pieces { try checkMember(piece.content) }
            return
        }
        let stack = publish.stack
        let bounds = StackBounds(of: publish.stack, in: store)
        try require(.deploy, on: stack, to: "deploy stack \(stack)")
        let declared = Set(pieces.map { describe($0.content) }.filter { $0.kind == "network" }.map(\.name))
        var found: [Violation?] = []
        for piece in pieces {
            let (kind, name, labels, owner) = describe(piece.content)
            guard labels[StackLabel.namespace] == stack else {
                throw Failure(.invalid, "\(kind) \(name) lacks the label \(StackLabel.namespace)=\(stack)")
            }
            if owner != stack, kind != "network" { try checkName(name, of: kind, in: stack) }
            switch piece.content {
            case .secret(let staged):
                found.append(try violation(of: staged, hasValue: !piece.sealed.isEmpty, in: stack))
            case .config(let staged): try check(staged, in: stack)
            case .service(let staged):
                found.append(bounds.violation(ofRequested: staged.spec ?? ServiceSpec(), declaring: declared))
            case .network(let staged): found.append(try violation(of: staged.spec ?? NetworkSpec(), bounds))
            }
        }
        try refuse(Violation.joined(found), in: stack)
    }

    func check(_ undo: UndoDeploy) throws(Failure) {
        try require(.deploy, on: undo.stack, to: "roll back stack \(undo.stack)")
        let rollback = StackRollback(of: undo.stack, in: store)
        for step in rollback.files { try checkContentChange(of: step.source) }
        for update in rollback.settings { try check(.updateSecret(update), hasValue: false) }
    }

    /// A piece of a set is a new version of a secret or config of any stack.
    private func checkMember(_ piece: StagedPiece) throws(Failure) {
        switch piece {
        case .secret(let staged):
            guard let secret = store.secret(named: staged.spec?.name ?? "") else { return }
            for source in [secret.source] + (staged.change?.along ?? []).map(\.source) {
                try checkContentChange(of: source)
            }
        case .config(let staged):
            guard let config = store.config(named: staged.spec?.name ?? "") else { return }
            for source in [config.source] + (staged.change?.along ?? []).map(\.source) {
                try checkContentChange(of: source)
            }
        // The store refuses these.
        case .service, .network: break
        }
    }

    /// The allowances that a deployed secret lacks. Throws if the user may not change its content.
    private func violation(of staged: StagedSecret, hasValue: Bool, in stack: String) throws(Failure) -> Violation? {
        var spec = staged.spec ?? SecretSpec()
        guard let held = store.secret(named: spec.name), held.stack == stack else {
            // A stack's secret gets its hooks by an update of its own.
            spec.hook = ""
            return try violation(of: spec, in: stack)
        }
        spec.keepSettings(of: held, earlier: store.earlier)
        var change = staged.change ?? VersionChange()
        // These only say how a new value would be taken.
        if !hasValue, !change.rotate {
            change.force = false
            change.recipe = ""
        }
        let changesSettings = !spec.differsOnlyInLabels(from: held.spec)
        guard hasValue || changesSettings || !change.onlyAnnotates else { return nil }
        if !hasValue, !changesSettings, change.onlyRotates, store.head(of: held).rotatesByItself {
            try checkTakeover(of: store.head(of: held))
            return nil
        }
        try checkContentChange(of: held)
        for other in change.along { try checkContentChange(of: other.source) }
        return changesSettings ? try violation(of: spec, in: stack) : nil
    }

    private func check(_ staged: StagedConfig, in stack: String) throws(Failure) {
        guard let held = store.config(named: staged.spec?.name ?? ""), held.stack == stack else { return }
        var change = staged.change ?? VersionChange()
        change.force = false
        let isSame = held[version: store.currentVersion(of: held)]?.data == staged.data
        guard !isSame || held.spec?.templating != staged.spec?.templating || !change.onlyAnnotates else { return }
        for source in [held.source] + change.along.map(\.source) { try checkContentChange(of: source) }
    }

    /// The allowances that a declared network lacks. Throws if the deploy would take over a network that is not the
    /// stack's.
    private func violation(of spec: NetworkSpec, _ bounds: StackBounds) throws(Failure) -> Violation? {
        let name = spec.name
        let held = store.network(named: spec.name)
        let isOwn = held?.meta?.stack == bounds.stack
        let isNew =
            held == nil && !store.isNamedByServices(name) && store.networkReach.nodeWithEngineNetwork(name) == nil
        // A new network may lack the stack's prefix, and then needs an allowance.
        let mayHaveName = bounds.owns(name: name) || !store.earlier.createsOnlyOwnNetworks
        let isCreated = isNew && mayHaveName
        if isOwn || isCreated {
            // A subnet that an administrator has given the network stays.
            var changed = spec
            if isOwn, spec.subnet == held?.spec?.subnet { changed.subnet = "" }
            let isAllowed = isOwn || bounds.owns(name: name) || bounds.allows(network: name) || bounds.has(.root)
            return Violation.joined([
                Violation(of: "the stack", missing: isAllowed ? [] : [Allowance(.network, name)]),
                Violation(of: "network \(name)", missing: bounds.missing(for: changed)),
            ])
        }
        // A declared network of another stack stays as it is. Any other would join this stack.
        guard held?.isImplicit == false else {
            throw Failure(
                .denied, "user \(self.name) may not take network \(name) into stack \(bounds.stack)",
                try: "no allowance admits that, so write external: true for that network")
        }
        let isAllowed = bounds.allows(network: name) || bounds.has(.root)
        return Violation(of: "the stack", missing: isAllowed ? [] : [Allowance(.network, name)])
    }
}
