#!/usr/bin/env python3
# A program is FATAL because its pre_start fails. The cluster must see that.
# needs: root ip


from _owner import expect_fatal
from partition_harness import pulse

expect_fatal(pulse("db", startretries=1, pre_start="/bin/false"))
