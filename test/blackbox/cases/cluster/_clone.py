"""A copy of the disk of n1 on a fourth machine, which keeps the host name."""

from hosts import FOLDER, SUBNET, Host, sh


class Clone(Host):
    """With knows_own_address, the name n1 resolves to the clone there. Otherwise it resolves to the original."""

    def __init__(self, original: Host, knows_own_address: bool) -> None:
        super().__init__(4)
        self.names = f"{FOLDER}/names-of-clone"
        address = self.machine.address if knows_own_address else original.machine.address
        sh(f"""rm -rf {self.disk}/lib {self.disk}/srv; cp -a {original.disk}/lib {original.disk}/srv {self.disk}/
            rm -f {self.state}/children
            sed 's/^{SUBNET}.1 n1$/{address} n1/; / n4$/d' {FOLDER}/names >{self.names}""")

    def _on_host(self, *words: str) -> list[str]:
        become_n1 = f'hostname n1; mount -n --bind {self.names} /etc/hosts; exec "$@"'
        return super()._on_host("sh", "-ec", become_n1, "sh", *words)
