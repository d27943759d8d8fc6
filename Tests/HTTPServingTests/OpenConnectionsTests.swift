import Testing

@testable import HTTPServing

@Test func `the connection that has gone longest without a request gives way, and only once`() {
    var connections = OpenConnections(limit: 2)
    var ended = [connections.opened(1), connections.opened(2)]
    connections.requested(on: 1)
    ended.append(connections.opened(3))
    connections.requested(on: 2)
    connections.closed(1)
    ended += [connections.opened(1), connections.opened(4)]
    #expect(ended == [nil, nil, 2, nil, 3])
}
