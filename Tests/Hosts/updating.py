"""Updates on two hosts, with Docker Swarm on the same hosts as the judge."""

from cluster import expect, within
from moving import Swarm, beside_swarm, service


def replicas_by_node(swarm: Swarm, tool: str, name: str) -> list[str]:
    listed = swarm.must(f"{tool} service ps -f desired-state=running --format '{{{{.Node}}}}' {name}")
    return sorted(listed.split())


def spread() -> None:
    """A forced update spreads the replicas that a drain has piled on one node, as Swarm's does."""
    with beside_swarm() as swarm:
        deploy = {"replicas": 4, "endpoint_mode": "dnsrr", "update_config": {"monitor": "1s"}}
        for tool in ["docker", "conclave"]:
            swarm.must(f"{tool} node update --availability drain w1")
        swarm.deploy("theirs", {"web": service(deploy=deploy)})
        swarm.must("conclave stack deploy --quiet --wait -c theirs.yml ours")
        swarm.await_tasks()
        for tool in ["docker", "conclave"]:
            swarm.must(f"{tool} node update --availability active w1")
        expect(replicas_by_node(swarm, "conclave", "ours_web") == ["m1"] * 4, "a node's return moves no task", "")
        swarm.must("docker service update --detach --force theirs_web; conclave service update -q --force ours_web")
        state = "docker service inspect --format '{{.UpdateStatus.State}}' theirs_web"
        within(90, "Swarm's update completes", lambda: swarm.must(state) != "completed")
        theirs = replicas_by_node(swarm, "docker", "theirs_web")
        ours = replicas_by_node(swarm, "conclave", "ours_web")
        expect(ours == theirs and "w1" in ours, "the replicas are spread as Swarm's are", f"{ours} {theirs}")
