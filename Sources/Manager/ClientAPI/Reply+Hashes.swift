import Meanings
import Model
import Wire

extension Reply {
    /// The reply without the labels that hold a hash of a secret or config, for a client that may not read contents.
    var withoutHashes: Reply {
        var reply = self
        switch result {
        case .secrets(var list):
            for index in list.secrets.indices { list.secrets[index].secret?.spec?.labels[ListObjects.hashLabel] = nil }
            reply.result = .secrets(list)
        case .configs(var list):
            for index in list.configs.indices { list.configs[index].config?.spec?.labels[ListObjects.hashLabel] = nil }
            reply.result = .configs(list)
        default: break
        }
        return reply
    }
}
