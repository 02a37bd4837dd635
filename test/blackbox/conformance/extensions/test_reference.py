"""The help of each method agrees with what the method returns."""

import re
import xmlrpc.client

from harness import Case, cases, wait_until

CONFIG = """
[rpcinterface:supvisors]
supervisor.rpcinterface_factory = supvisors.plugin:make_supvisors_rpcinterface
synchro_options=LIST
[program:cat]
command=/bin/cat
startsecs=0
"""
ENDS_DAEMON = {"supvisors.restart", "supvisors.shutdown", "supervisor.restart", "supervisor.shutdown"}
WAITS_FOR_EVENT = {"ops.progress"}
VALUES: dict[str, object] = {"int": 0, "boolean": True, "double": 0.0, "array": [], "struct": {}}


class Reference(Case):
    @cases(known_name=("cat",), unknown_name=("nothing",))
    def test_help_lists_the_faults(self, name: str) -> None:
        node = self.daemon(CONFIG, inet="username=ops\npassword=pw").proxy(auth=("ops", "pw"), inet=True)
        wait_until(lambda: node.supvisors.get_supvisors_state()["fsm_statename"] == "OPERATION")
        unlisted, codes = {}, set()
        for method in sorted(set(node.system.listMethods()) - ENDS_DAEMON - WAITS_FOR_EVENT):
            text = node.system.methodHelp(method)
            params = re.findall(r"^@param (\w+) (\w+)", text, re.MULTILINE)
            args = [0 if param == "strategy" else VALUES.get(kind, name) for kind, param in params]
            try:
                getattr(node, method)(*args)
            except xmlrpc.client.Fault as fault:
                codes.add(fault.faultCode)
                if f"\n@fault {fault.faultCode} " not in text:
                    unlisted[method] = fault.faultString
        self.assertEqual(unlisted, {})
        self.assertGreater(len(codes), 5)

    def test_help_explains_options(self) -> None:
        self.assertIn("counts (array): the desired replica counts", self.daemon("").system.methodHelp("ops.scale"))
