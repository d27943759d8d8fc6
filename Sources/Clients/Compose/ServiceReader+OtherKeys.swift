extension ServiceReader {
    static let oneEngine = "it is for standalone containers; use deploy.resources"
    private static let isolation = "a task's isolation can't be changed"

    /// Notes the keys that Swarm accepts but ignores, each with the reason.
    mutating func noteIgnoredKeys() {
        let isolation = Self.isolation
        section.noteIgnoredKeys([
            "build": "Conclave does not build images; build and push the image, then set image",
            "expose": "tasks on the same network can reach all of each other's ports",
            "container_name": "containers are named after their service and slot", "links": "use a network and aliases",
            "external_links": "use a network and aliases", "privileged": "use cap_add and devices",
            "security_opt": isolation, "userns_mode": isolation, "pid": isolation, "ipc": isolation,
            "cgroup_parent": isolation, "cgroupns_mode": isolation,
            "credential_spec": "it applies only to Windows", "isolation": "it applies only to Windows",
            "domainname": "include it in hostname", "mac_address": "each task gets an address of its own",
        ])
    }

    /// Reports the compose keys that neither Swarm nor Conclave supports, each with the reason.
    mutating func reportUnsupportedKeys() {
        let (engine, isolation) = (Self.oneEngine, Self.isolation)
        section.reportUnsupportedKeys([
            "scale": "use deploy.replicas", "profiles": "a stack is always deployed as a whole",
            "extends": "use YAML anchors, or several -c files",
            "pull_policy": "an image is pulled only if the node lacks it",
            "pull_refresh_after": "an image is pulled only if the node lacks it", "label_file": "use labels",
            "models": "Conclave does not run language models", "platform": "use a placement constraint",
            "uts": isolation, "cgroup": isolation, "gpus": "use devices", "device_cgroup_rules": "use devices",
            "runtime": "configure it in the container engine",
            "volumes_from": "mount a named volume in both services",
            "volume_driver": "set the driver under the top-level volumes",
            "storage_opt": "configure it in the container engine", "oom_kill_disable": engine,
            "mem_limit": engine, "mem_reservation": engine, "memswap_limit": engine, "mem_swappiness": engine,
            "cpus": engine, "cpu_shares": engine, "cpu_quota": engine, "cpu_period": engine, "cpu_count": engine,
            "cpu_percent": engine, "cpu_rt_period": engine, "cpu_rt_runtime": engine, "cpuset": engine,
            "pids_limit": engine, "blkio_config": engine, "annotations": "the container engine does not use them",
            "attach": "deploying a stack does not attach to its output",
            "develop": "it applies only to local development",
            "provider": "a service is either a container or a host program",
            "post_start": "run the command from the service's own program",
            "pre_stop": "run the command from the service's own program", "use_api_socket": isolation,
        ])
    }
}
