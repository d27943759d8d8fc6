import DriverContract
import HTTP
import HostChecks
import StoreAPIs
import Text

/// Values from AWS's Secrets Manager and Parameter Store, and the login to ECR. libcurl signs the requests.
struct AWSDriver: Driver {
    static let values = [
        """
        With the service secretsmanager or ssm (Parameter Store), the secret's value is the current one in AWS, or a \
        field of it if it is JSON. Any other field can go into a further secret. The value is fetched every five \
        minutes. For the secrets that RDS manages, sole is true by default, and they are fetched every 15 seconds.
        """,
        """
        With ecr, the value is a registry login, for --registry-login. It is replaced after two thirds of its lifetime.
        """,
        """
        The driver logs in with an access key, or assumes a role with an identity token. The role of the manager's host \
        is never used. Requests are signed by libcurl 7.86 or later.
        """,
    ]
    static let settings: [Setting] =
        ownSettings + AWSLogin.settings + valueSettings + [StoreClient.plainHTTP] + StoreClient.settings

    private static let ownSettings: [Setting] = [
        Setting(
            "service", "the service to ask", .choice(AWSService.allCases.map(\.rawValue)),
            defaultValue: AWSService.secretsManager.rawValue),
        Setting("region", "the region, such as eu-west-1"),
        Setting("address", "the URL of an endpoint other than the region's public one", defaultValue: ""),
    ]
    /// None of these applies to ECR.
    private static let valueSettings: [Setting] =
        [Setting("name", "the name or ARN of the secret or parameter", defaultValue: "")]
        + ValueChoice.settings(defaultPath: ".")

    private let run: DriverRun
    private let service: AWSService
    private let login: AWSLogin
    private let client: StoreClient

    init(_ run: DriverRun) throws(Failure) {
        let service = AWSService(rawValue: run["service"]) ?? .secretsManager
        guard let endpoint = service.endpoint(in: run["region"]) else {
            throw Failure("region is not the name of a region", try: "a name such as eu-west-1")
        }
        let address = run["address"].isEmpty ? endpoint : run["address"]
        // Older versions of libcurl sign other paths than / wrongly.
        guard ServerURL(address)?.path.allSatisfy({ $0 == "/" }) != false else {
            throw Failure("address can't have a path")
        }
        self.run = run
        self.service = service
        login = try AWSLogin(run)
        let signingFault = try Self.checkSigning(run)
        let store = StoreKind.aws(service, assumesRole: login.assumesRole, signingFault: signingFault)
        client = try StoreClient(run, of: store, at: address, allowsPlainHTTP: run.isOn("plain-http"))
    }

    /// libcurl signs since 7.75, but before 7.86 neither the port nor the headers with the operation and the session token.
    /// A secret that has got values all the same keeps trying, with a warning.
    ///
    /// - Returns: the fault of such a library.
    private static func checkSigning(_ run: DriverRun) throws(Failure) -> Failure? {
        let version = Checks.version(in: WebClient.version)
        guard Checks.isVersion(version, below: [7, 86]) else { return nil }
        let fault = Failure(
            "libcurl \(version) can't sign requests to AWS correctly",
            try: "install libcurl 7.86 or later on every manager")
        let canSign = !Checks.isVersion(version, below: [7, 75])
        guard canSign, DriverRun.variable(StoreContract.isNew).isEmpty else { throw fault }
        try run.report(.warning, "\(fault.what); \(fault.advice)")
        return fault
    }

    func obtain() throws(Failure) -> [UInt8] {
        guard service != .containerRegistry else { return try fetchRegistryLogin() }
        guard !run["name"].isEmpty else { throw Failure("the value is not named", try: "add --driver-opt name=NAME") }
        let choice = try ValueChoice(run)
        let name = JSON(run["name"])
        guard service == .secretsManager else {
            let parameter = try call(["Name": name, "WithDecryption": .bool(true)])["Parameter"] ?? .null
            let isOfRDS = run["name"].hasPrefix("/aws/reference/secretsmanager/rds!")
            return try choice.deliver(Array(parameter.textField("Value").utf8), isSole: isOfRDS)
        }
        let secret = try call(["SecretId": name])
        let binary = secret["SecretBinary"]?.string.flatMap { Base64.bytes($0) }
        let isOfRDS = secret["Name"]?.string?.hasPrefix("rds!") == true
        if let binary { return try choice.deliver(binary, isSole: isOfRDS) }
        return try choice.deliver(Array(secret.textField("SecretString").utf8), isSole: isOfRDS)
    }

    func check() throws(Failure) { _ = try obtain() }

    /// The leader asks again after two thirds of the time that is reported here.
    private func fetchRegistryLogin() throws(Failure) -> [UInt8] {
        if let stray = Self.valueSettings.first(where: { run[$0.name] != $0.defaultValue }) {
            throw Failure("\(stray.name) does not apply to ecr", try: "leave it out")
        }
        guard run.fields.isEmpty else { throw Failure("a registry login has no fields", try: "leave out --with") }
        let data = try call([:])["authorizationData"]?.array?.first ?? .null
        let token = try data.textField("authorizationToken")
        let pair = String(decoding: Base64.bytes(token) ?? [], as: UTF8.self).split(separator: ":", maxSplits: 1)
        var end = data["expiresAt"]?.integer
        if case .number(let seconds)? = data["expiresAt"] { end = Int64(exactly: seconds.rounded(.down)) }
        guard pair.count == 2, let end, end > 0 else { throw Failure("ECR's answer lacks the login or its expiry") }
        try run.report(.expires, "\(end)")
        return run.registryLogin(
            user: String(pair[0]), password: String(pair[1]), server: data["proxyEndpoint"]?.string ?? "")
    }

    private func call(_ body: JSON) throws(Failure) -> JSON {
        let key = try login.credentials()
        let signer = WebRequest.Login.aws(
            keyID: key.keyID, secretKey: key.secretKey, region: run["region"], service: service.rawValue)
        var headers = ["X-Amz-Target: \(service.target)"]
        if !key.sessionToken.isEmpty { headers.append("X-Amz-Security-Token: \(key.sessionToken)") }
        let subject = service == .containerRegistry ? "the registry's login" : run.quotable("name") ?? "that name"
        return try client.request(
            "", for: subject, headers: headers, login: signer, body: body.text,
            contentType: "application/x-amz-json-1.1"
        )
        .accepted()
    }
}
