"""Every deliberate difference from the recordings. DockerClients.md and Containers.md list the same ones.

A row is a reason, and the patterns of the findings that it explains. A pattern that ends with "in NUMBER" holds only for
that recording. One that explains nothing fails the replay.
"""

DIFFERENCES = {
    "Later versions of the API are accepted, and none before 1.24.": [
        r"GET /version: status 200, not 400 in 010",
        r"GET /secrets: says .*Minimum supported API version is 1\.24,.*",
    ],
    "Commands for one node's engine are refused by name.": [
        r"\w+ /containers/ID/(stats|top|stop|attach): status 501, .*does not support .*/\1.*",
        r"\w+ (/images/json|/(build|containers|images)/prune): status 501, .*does not support \w+ \1.*",
    ],
    "A container lacks what only its engine knows.": [
        r"GET /containers/ID/json: \.(HostConfig\.\w+|GraphDriver\.Data\.\w+) is missing",
        r"GET /containers/ID/json: \.ExecIDs is NoneType, not list",
        r"GET /containers/ID/json: \.NetworkSettings\.(Gateway|IPAddress) is no address",
        r"GET /containers/\S+ \S+\.Networks\.bridge is missing",
    ],
    "What describes an engine is empty.": [
        r"GET /info: \.(DriverStatus|SecurityOptions|Plugins\.\w+|RegistryConfig\.\w+|Warnings)\[\] is missing",
        r"GET /info: \.(Runtimes|RegistryConfig\.IndexConfigs)\.\S+ is missing",
    ],
    "Swarm's warning about two managers is not given.": [r"GET /info: \.Swarm\.Warnings is missing"],
    "A worker lists no managers.": [r"GET /info: \.Swarm\.RemoteManagers\[\] is missing in 0(26|39)"],
    "An update that changes nothing, or only repeats defaults, is not stored.": [
        r"GET /services\S* \S*\.PreviousSpec is missing in 30[456]",
        r"GET /services/ID: \.(Spec\.RollbackConfig|Spec\.UpdateConfig\.Monitor|UpdateStatus) is missing in 505",
    ],
    "A task's spec lacks platforms, and a restart window of 0.": [
        r"GET /tasks: \[\]\.Spec\.Placement\.Platforms is missing",
        r"GET /tasks: \[\]\.Spec\.RestartPolicy\.Window is missing in 505",
    ],
    "Events have the scope swarm, and no old values.": [
        r"GET /events: local \w+ \w+ is missing",
        r"GET /events: swarm .*\.old is missing",
    ],
    "Networks use no VXLAN, gossip or balancing container, and the engines' bridges are not described.": [
        r"GET /(networks|tasks)\S* \S*\.Options\.com\.docker\.network\.\S+ is missing",
        r"GET /networks/ID: \.(Peers|Containers\.lb-rec-net) is missing",
        r"GET /networks: (\[docker_gwbridge\]|\[\]\.IPAM\.Config\[\]) is missing",
    ],
    "The ingress network is conclave_ingress: without virtual addresses, and only for tasks with no other network.": [
        r"GET /services/ID: \.Endpoint\.VirtualIPs is missing in 254",
        r"GET /networks: \[ingress\] is missing",
        r"GET /tasks: \S+\.Network\.Spec\.(Name is \w+, not ingress|Ingress is missing)",
    ],
    "Raft has no settings, and the root is rotated with conclave.": [
        r"POST /swarm/update: status 501, .*(Raft\.SnapshotInterval|CAConfig\.ForceRotate).*",
        r"GET /(info|swarm): \S+\.CAConfig\.ForceRotate is missing",
    ],
    "A registry is asked with curl, and not for platforms.": [
        r"GET /distribution/\S+ \.Platforms\[\] is missing",
        r"GET /distribution/\S+ says .curl: .*",
    ],
    "Malformed JSON is reported by line and column, since Go's text may quote a value.": [
        r"POST /secrets/create: says 'invalid JSON: line 1, column 2: .*",
    ],
}
