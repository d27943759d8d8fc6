import Model
import Testing
import Wire

@testable import conclave

@Test func `an allowance that is both listed and missing is explained`() {
    var stack = ShownStack()
    stack.obstacle = "service shop_web needs --network proxy"
    stack.missing = [Allowance(.network, "proxy")]
    stack.allowances = [Allowance(.network, "other")]
    #expect(AllowanceCommands.note(on: stack) == stack.obstacle)
    stack.allowances.append(Allowance(.network, "proxy"))
    #expect(
        AllowanceCommands.note(on: stack)
            == "\(stack.obstacle); --network proxy was allowed before that object was created, so allow it again")
}
