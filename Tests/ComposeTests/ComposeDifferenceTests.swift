import Testing

@testable import Compose

struct ComposeDifferenceTests {
    @Test(arguments: [
        ("depends_on: [db]", "depends_on without"), ("depends_on: {db: {condition: service_started}}", "depends_on"),
        ("healthcheck: {test: ok}", "health check"), ("build: .", "--resolve-image"),
        ("command: a && b", "unquoted"), (#"cpus: 1, command: 'a "\d"'"#, "backslash"),
        ("environment: {A: '{{.Task.Slot}}'}", "template"), ("container_name: w", "container_name"),
        ("ports: ['80:80']", "every node"), ("mem_reservation: 64m", "reservation"),
        ("platform: linux/arm64", "platform"), ("volumes: [/srv/a:/a]", "missing source"),
    ])
    func `a difference that applies gets one line, with its service`(keys: String, words: String) {
        let lines = ReadStack(service: "restart: always, \(keys)").definition.composeDifferences
        #expect(lines.count == 1 && lines.allSatisfy { $0.contains(words) && $0.hasSuffix("(web)") }, "\(lines)")
    }

    @Test(arguments: [
        "command: sh -c 'a && b'", "command: [a, '&&']", "healthcheck: {disable: true}",
        #"environment: {A: '{{secret "a"}}'}"#, "ports: [{target: 80, published: 80, mode: host}]",
        "volumes: [/var/run/docker.sock:/var/run/docker.sock, /data]",
    ])
    func `what Compose runs alike gets no line`(keys: String) {
        let read = ReadStack(service: "restart: always, \(keys)")
        #expect(read.isTaken && read.definition.composeDifferences == [])
    }

    @Test func `services share a line, and an awaited migration is not said to restart`() {
        let read = ReadStack(
            """
            services:
              a: {image: a, depends_on: {migrate: {condition: service_completed_successfully}}}
              b: {image: a}
              migrate: {image: a}
              host: {x-conclave-process: true, command: a}
            """)
        let lines = read.definition.composeDifferences
        #expect(lines.count == 1 && lines.allSatisfy { $0.contains("without restart") && $0.hasSuffix("(a, b)") })
    }

    @Test func `a stored file, a chosen port and a hash are named, and no value is`() {
        let read = ReadStack(
            """
            version: "3"
            services:
              a: {image: a, restart: always, ports: [80], deploy: {}, environment: {U: "${USERS:-ann:$2y$05$abc}"}}
            secrets: {key: {file: key.txt}}
            """)
        let lines = read.definition.composeDifferences
        #expect(lines.map { $0.split(separator: "(").last } == ["USERS)", "a)", "a)", "shop_key)"], "\(lines)")
        #expect(lines.contains { $0.contains("30000") } && !lines.contains { $0.contains("abc") })
    }
}
