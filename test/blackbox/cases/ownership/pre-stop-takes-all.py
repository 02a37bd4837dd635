#!/usr/bin/env python3
# pre_stop is slow, and the node is cut off. check must warn, and the program must still get its stop signal.
# needs: root ip


from _owner import end, start_owner
from partition_harness import pulse, wait_until

net, run = start_owner(pulse("db", pre_stop="/bin/sleep 2.5"))
if "pre_stop" not in net.check(net["n2"]):
    end(False, "check does not warn of pre_stop")
net.cut(["n2"])
wait_until(lambda: not run.there, 15, "the end")
told = net.runs("db")[0].told
end(told, "db got its stop signal" if told else "db was killed without its stop signal")
