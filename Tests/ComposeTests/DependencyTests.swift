import Meanings
import Model
import Testing

@testable import Compose

struct DependencyTests {
    private func read(_ condition: String, other: String = "") -> ReadStack {
        ReadStack("services: {web: {image: app, depends_on: {db: {\(condition)}}}, db: {image: db, \(other)}}")
    }

    private func dependencies(_ read: ReadStack) -> [String] {
        read.definition.services.flatMap(\.dependencies).map(\.conditionText)
    }

    @Test func `the two conditions order a deploy, and are no part of the tasks`() {
        let healthy = read("condition: service_healthy")
        #expect(dependencies(healthy) == ["shop_db is healthy"] && healthy.said == [])
        #expect(healthy.definition.services.map(\.task) == read("").definition.services.map(\.task))
        let completed = read("condition: service_completed_successfully")
        #expect(dependencies(completed) == ["shop_db has completed"] && completed.said == [])
        #expect(completed.definition.services.compactMap(\.task?.restart?.condition) == [RestartCondition.none])
    }

    @Test(arguments: [
        ("condition: service_healthy, required: false", "", "not required"),
        ("condition: service_healthy", "healthcheck: {disable: true}", "no health check"),
        ("condition: service_healthy", "deploy: {replicas: 0}", "no replicas"),
        ("condition: service_healthy", "deploy: {mode: replicated-job}", "never becomes healthy"),
        ("condition: service_completed_successfully", "restart: always", "restarted when it exits"),
        ("condition: service_completed_successfully", "x-conclave-schedule: '@daily'", "only on its schedule"),
    ])
    func `a condition that can never hold is ignored with a warning`(condition: String, other: String, words: String) {
        let read = read(condition, other: other)
        #expect(read.isTaken && read.says(words) && dependencies(read) == [], "\(read.said)")
    }

    @Test func `service_started orders nothing, and gets no note`() {
        let read = read("condition: service_started")
        #expect(read.isTaken && read.said == [] && dependencies(read) == [])
    }

    @Test func `a cycle is broken with a warning`() {
        let read = read("condition: service_healthy", other: "depends_on: {web: {condition: service_healthy}}")
        #expect(read.says("wait for each other") && dependencies(read).count == 1)
    }

    @Test func `a misspelt condition is refused`() { #expect(!read("condition: healthy").isTaken) }

    @Test(arguments: [("true", "password"), ("hex:16", "hex:16"), ("nonsense", nil), ("false", nil)])
    func `x-generate takes a recipe`(text: String, recipe: String?) {
        let read = ReadStack(service: "secrets: [s]", "secrets: {s: {x-generate: '\(text)'}}")
        #expect(read.definition.secrets.first?.source == recipe.map { .generated($0) })
    }
}
