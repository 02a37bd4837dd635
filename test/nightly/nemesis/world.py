"""The cluster with its apps, and everybody who uses it."""

from commands import Operator
from expected import Expected
from invariants import check_once, observe
from ledger import Ledger, has_sticky_apps
from versions import shop_version
from violation import insist
from visitors import Visitors

from hosts import Host, cluster


class World:
    def __init__(self) -> None:
        self.hosts = cluster()
        for host in self.hosts:
            host.machine.add_docker_bridge()
        self.founder = self.hosts[0]
        self.founder.must("secret set shop K", "v0")
        self.founder.must(shop_version("v0"))
        self.ledger = Ledger(self.hosts) if has_sticky_apps(self.founder) else None
        for host in self.hosts:
            host.must(f"backup {host}.tgz")
        self.expected = Expected()
        self.operator = Operator(self.hosts, self.expected, self.ledger is not None)
        self.visitors = Visitors(self.hosts)

    def without(self, host: Host) -> list[Host]:
        return [other for other in self.hosts if other is not host]

    def evacuate(self, host: Host) -> None:
        """Saves the data that only this host has."""
        if self.ledger:
            self.ledger.evacuate(host)

    def settle(self) -> None:
        """Waits until the cluster is at rest, and satisfies the invariants."""
        self.expected.settle(insist(lambda: observe(self.hosts, self.expected)))
        if self.ledger:
            insist(self.ledger.check_rows)

    def end_round(self) -> None:
        self.settle()
        check_once()
        self.operator.end_round()
        self.visitors.check_routed()
        self.visitors.newcomers.clear()
