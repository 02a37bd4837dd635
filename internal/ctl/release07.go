package ctl

import "github.com/supvisors/supvisors/rpc"

// lacksRepeatSteps reports whether a daemon has rejected the argument repeat_steps, as release 0.7 does. Such a daemon
// repeats steps without being asked.
func lacksRepeatSteps(err error) bool { return isFault(err, rpc.IncorrectParameters) }
