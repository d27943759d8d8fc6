import Meanings
import Model
import Platform

/// An action that is carried out in a consumer because its files change.
enum ConsumerAction: Equatable {
    case signal(Int32)
    case run(ExecLaunch)
    case reload, restart, check

    /// The agent passes the built-in actions as commands.
    init(_ launch: ExecLaunch) {
        switch launch.arguments {
        case [Reaction.reloadConsumers]: self = .reload
        case [Reaction.restartConsumers]: self = .restart
        case [Reaction.checkConsumers]: self = .check
        default: self = .run(launch)
        }
    }

    /// Whether the action follows a swap, so that a consumer which is found later needs it too.
    var isNotice: Bool {
        switch self {
        case .signal, .reload, .restart: true
        case .check: false
        // A verification's variables lead to a generation within the folder.
        case .run(let launch): !launch.environment.contains { $0.contains(ConsumerAccess.folderMark + "/") }
        }
    }
}
