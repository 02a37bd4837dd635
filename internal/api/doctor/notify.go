package doctor

import "fmt"

// Notify is the check of the receivers of notifications.
const Notify Check = "notify"

// FailedReceiver returns the problem of the section [notify:name]. isLost says that the daemon will not try the
// message again. The error must hold no secret.
func FailedReceiver(name string, err error, isLost bool) Problem {
	what := "does not accept messages"
	if isLost {
		what = "refused a message, which is lost"
	}
	return Problem{
		Severity: Error,
		Check:    Notify,
		Problem:  fmt.Sprintf("[notify:%s] %s: %v", name, what, err),
		Cure:     "correct the section or repair the receiver, then run supervisorctl notify-test " + name,
	}
}
