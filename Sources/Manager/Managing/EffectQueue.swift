/// Carries out a core's effects in the order in which the core returned them.
///
/// An effect may be answered at once, by another event. That event's effects wait behind the ones that are left, so
/// a stream's last message never overtakes an earlier one.
final class EffectQueue<Effect> {
    private var waiting: [Effect] = []
    private var isRunning = false

    func runEffects(_ effects: [Effect], by carryOut: (Effect) -> Void) {
        guard !isRunning else { return waiting += effects }
        isRunning = true
        var batch = effects
        while !batch.isEmpty {
            for effect in batch { carryOut(effect) }
            batch = waiting
            waiting = []
        }
        isRunning = false
    }
}
