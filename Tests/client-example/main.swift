import Client
import Model

let cluster = try ClusterClient(host: CommandLine.arguments[1])
let reply = try cluster.sendRequest(.listSecrets(ListObjects()))
if case .secrets(let list)? = reply.result {
    for shown in list.secrets {
        print(shown.secret?.name ?? "", "is at version", shown.current)
    }
}
