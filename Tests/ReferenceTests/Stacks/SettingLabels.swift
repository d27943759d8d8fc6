import Meanings
import Model

@testable import DockerAPI
@testable import DockerSpecs

/// The labels through which Docker's clients set Conclave's options.
enum SettingLabels {
    static func add(to page: inout ReferencePage) {
        page.addHeading("Labels for Docker's clients")
        page.addParagraph(
            """
            [Docker's clients](../Users/Start/DockerClients.md) don't send extension keys, so they set Conclave's options through
            labels of the service: `deploy.labels` in a stack file, or `--label`. A label accepts the same values as the
            matching option of [`conclave service create`](Commands.md#conclave-service-create).
            """)
        let prefix = SettingLabel.prefix
        let ofService = SettingLabel.OfService.allCases.map { [(prefix + $0.rawValue).code] + cells(of: $0) }
        let ofOptions = SettingLabel.options.map {
            [(prefix + $0.name).code, examples(of: $0.option), "--\($0.name)".code]
        }
        let ofFile = SettingLabel.OfFile.allCases.map { setting in
            [["secret", "config"].map { "\(prefix)\($0).NAME.\(setting.rawValue)" }.codeList] + cells(of: setting)
        }
        let ofPort = [
            "\(prefix)port.NUMBER.address".code, "`127.0.0.1`", "`address=` of `--publish`, for that published port",
        ]
        page.addTable(["Label", "Examples", "Sets"], ofService + ofOptions + ofFile + [ofPort])
        page.addParagraph(
            """
            - `NAME` is the secret's or config's name, with or without the stack's prefix, or else its target.
            - `env` adds a variable in addition to the secret's file. For a variable without a file, leave the secret out of the \
            service, and write its full name in the label.
            - A label takes effect when you add or change it, and removing it clears its setting. An unchanged label does not \
            undo a later `conclave service update`.
            - Any other new label that starts with `\(prefix)` is refused. So is one of these labels on a container.
            - With the `conclave` command, only `\(DockerAPILevel.label)`, `conclave.drain`, `\(Handover.label)`, \
            `\(VolumePolicy.label)` and \
            `\(DisposablePaths.label)` have an effect. Use its options and the extension keys for the rest.
            - On a secret or config, the label `\(ContentSpec.rotationLabel)=true` lets Docker's clients store changed content \
            as a new version.
            - The labels of swarm-cronjob work with every client: `swarm.cronjob.enable`, `swarm.cronjob.schedule`, \
            `swarm.cronjob.skip-running` and `swarm.cronjob.replicas`.
            """)
    }

    private static func examples(of option: PlainOption) -> String {
        switch option.field {
        case .text: ""
        case .onOff, .optionalOnOff: "`true`"
        case .size: "`256m`"
        case .number(_, let range): "`\(range.upperBound)`"
        }
    }

    private static func cells(of setting: SettingLabel.OfService) -> [String] {
        let option = "--\(setting.rawValue)".code
        return switch setting {
        case .onChange: ["`signal:HUP`, `exec:nginx -s reload`, `restart`, `none`", option]
        case .verify: ["`nginx -t`, `builtin:certificate`", option]
        case .timeout: ["`1m`", option]
        case .dockerAPI: ["`discover`, `engine`", option]
        case .onPartition: ["`keep`, `stop`", option]
        case .secretMemory: ["`required`, `preferred`", option]
        case .device: ["`/dev/fuse,/dev/sdb:/dev/xvda:r`", option]
        case .schedule: ["`30 3 * * *`", "\(option); the service's mode must be that of a job"]
        case .timeZone: ["`Europe/Berlin`", option]
        case .skipRunning: ["`true`", option]
        case .volumePolicy: ["`wait`, `move`", option]
        case .disposableVolumes: ["`/var/cache/nginx,/tmp/work`", "`--disposable`"]
        case .drain:
            [
                "`30s`, `0`",
                "How long a task keeps serving after it is withdrawn from names and proxies, up to an hour. It has no option.",
            ]
        }
    }

    private static func cells(of setting: SettingLabel.OfFile) -> [String] {
        let field = "`\(setting.rawValue)=` of `--secret` or `--config`"
        return switch setting {
        case .onChange: ["`signal:HUP`", field]
        case .verify: ["`nginx -t`", field]
        case .timeout: ["`1m`", field]
        case .version: ["`3`", "The pinned version, as in `--secret NAME@3`"]
        case .env: ["`DB_PASSWORD`, `PGPASSWORD,DB_PASSWORD`", field]
        }
    }
}
