#!/usr/bin/env python3
# During each long command, a script calls every changing method that stops nothing. The command should succeed, and the
# app should run. "make nightly ONLY=pairs" also plays the methods that stop or restart something.
# needs: root ip unshare setpriv
# weight: 5


from pairs import COMMANDS, METHODS, Effect, main

main(list(COMMANDS), [method for method, row in METHODS.items() if row[0] == Effect.NONE])
