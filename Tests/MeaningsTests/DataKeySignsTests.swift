import Meanings
import Model
import Testing
import Wire

@Suite struct DataKeySignsTests {
    @Test(arguments: [
        "ENCRYPTION_KEY", "N8N_ENCRYPTION_KEY", "APP_KEY", "shop_app_key", "appKey", "APPKEY", "MEILI_MASTER_KEY",
        "AIRFLOW__CORE__FERNET_KEY", "ACTIVE_RECORD_ENCRYPTION_PRIMARY_KEY", "/etc/app/encryption.key",
    ])
    func `these names are likely to be a data key's`(name: String) {
        #expect(DataKeySigns.likelihood(ofName: name) == .likely)
    }

    @Test(arguments: [
        "SECRET_KEY", "SECRET_KEY_BASE", "django-secret-key", "CREDS_KEY", "KEY_VAULTS_SECRET", "RESTIC_PASSWORD",
        "BORG_PASSPHRASE",
    ])
    func `a secret key may be one`(name: String) { #expect(DataKeySigns.likelihood(ofName: name) == .possible) }

    @Test(arguments: [
        "", "shop_key", "DB_PASSWORD", "API_KEY", "AWS_SECRET_ACCESS_KEY", "WHATSAPP_KEY", "letsencrypt.key",
    ])
    func `these names suggest none`(name: String) { #expect(DataKeySigns.likelihood(ofName: name) == .unlikely) }

    @Test func `a target or variable counts only for its own secret, and only until the owner has decided`() {
        var secret = Secret { $0.id = SecretID(high: 1, low: 1) }
        secret.spec = SecretSpec { $0.name = "blue" }
        func suggestion(_ edit: (inout ProgramSpec) -> Void) -> String? {
            var program = ProgramSpec()
            program.secrets = [SecretID(high: 2, low: 2), secret.id].map { id in SecretReference { $0.secretID = id } }
            program.secrets[0].target = FileTarget(variable: "MASTER_KEY")
            program.secrets[1].target = FileTarget { $0.name = "blue" }
            edit(&program)
            var service = Service()
            service.spec = ServiceSpec { $0.task = TaskSpec() }
            service.spec?.task?.program = program
            return secret.nameSuggestingDataKey(in: [service])
        }
        var template = VariableTemplate { $0.name = "APP_KEY" }
        template.named = [1]
        #expect(suggestion { _ in } == nil)
        #expect(suggestion { $0.secrets[1].target?.name = "app.key" } == "app.key")
        #expect(suggestion { $0.secrets[1].target = FileTarget(variable: "SECRET_KEY") } == "SECRET_KEY")
        #expect(suggestion { $0.environment = ["APP_KEY_FILE=/run/secrets/blue"] } == "APP_KEY_FILE")
        #expect(suggestion { $0.variableTemplates = [template] } == "APP_KEY")

        secret.spec?.name = "app_key"
        #expect(suggestion { _ in } == "app_key")
        let decisions: [(inout SecretSpec) -> Void] = [
            { $0.labels[ApplicationKey.label] = "signing" }, { $0.driver = Driver { $0.name = "vault" } },
            { $0.rotation = RotationSpec { $0.schedule = "30d" } },
        ]
        for decide in decisions {
            var spec = SecretSpec { $0.name = "app_key" }
            decide(&spec)
            secret.spec = spec
            #expect(suggestion { _ in } == nil)
        }
    }
}
