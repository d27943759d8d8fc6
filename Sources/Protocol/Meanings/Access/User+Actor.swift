import Model

extension User {
    /// The actor of a connection with one of the user's keys, or of a task.
    package func actor(at host: String, key: UserKey? = nil) -> Actor {
        var actor = Actor()
        actor.kind = .remote
        actor.name = name
        actor.host = host
        actor.userID = id
        actor.keyID = key?.shortID ?? 0
        return actor
    }
}
