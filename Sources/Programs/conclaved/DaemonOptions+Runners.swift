import ContainerRunning
import GrantRunning
import Model
import NodeAgent
import ProcessRunning

/// The runners' options, which the daemon and `diagnose` share.
extension DaemonOptions {
    var processOptions: ProcessRunner.Options {
        var options = ProcessRunner.Options(stateDirectory: stateDirectory)
        options.allowsRoot = taskUsers.allowsRoot
        return options
    }

    var grantOptions: GrantRunner.Options {
        GrantRunner.Options(runDirectory: runDirectory, hasPlugin: hasPlugin, grace: grantGrace)
    }

    var containerOptions: ContainerRunner.Options {
        var options = ContainerRunner.Options(stateDirectory: stateDirectory)
        options.selfTestFolder = "\(runDirectory)/engine-trial"
        options.removesImages = removesImages
        if engine == "none" { options.sockets = [] }
        if let socket = SocketAddress(engine) { options.sockets = [socket] }
        return options
    }
}
