package child

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// LastOwner identifies the lease that came before the lease of this node. Its zero value means that there was none.
type LastOwner struct {
	Node  string // Node is the short name of the node.
	Token int64
}

func (o LastOwner) variables() []string {
	return []string{"SUPVISORS_LAST_OWNER=" + o.Node, "SUPVISORS_LAST_TOKEN=" + strconv.FormatInt(o.Token, 10)}
}

// takeoverCheck is one run of the option takeover_check. Its result holds only while lastOwner is the last owner.
type takeoverCheck struct {
	lastOwner LastOwner
	hasPassed bool
	cancel    context.CancelFunc
	done      chan struct{} // done is closed when the command has exited.
}

// passedAfter returns the last owner for which the check has passed, or nil. The receiver may be nil.
func (c *takeoverCheck) passedAfter() *LastOwner {
	if c == nil || !c.hasPassed {
		return nil
	}
	return &c.lastOwner
}

// updateTakeoverCheck starts, keeps or cancels the takeover_check according to the latest lease grant.
func (a *Actor) updateTakeoverCheck(g *Grant) {
	check := a.takeover
	isWanted := g.Kind == process.WaitForTakeoverCheck
	// A result must not outlast a wait for the majority, which can take any time.
	isAsking := g.Kind == "" && g.Missing != ""
	if check != nil && check.lastOwner == g.LastOwner && (isWanted || isAsking && check.hasPassed) {
		return
	}
	a.dropTakeoverCheck()
	if isWanted {
		a.startTakeoverCheck(g.LastOwner)
	}
}

func (a *Actor) startTakeoverCheck(lastOwner LastOwner) {
	spec := a.machine.Spec()
	record := a.recoveryRecord(process.TakeoverCheckOption)
	folders := a.runOfHook(process.PreStart)
	ctx, cancel := context.WithTimeout(context.Background(), spec.TakeoverTimeout)
	check := &takeoverCheck{lastOwner: lastOwner, cancel: cancel, done: make(chan struct{})}
	a.takeover = check
	report := func(err error) {
		a.mailbox.post(func() error { return a.takeoverChecked(check, err) })
	}
	// The timeout is reported even if a file of the command is on a disk that does not answer.
	stopTimeout := context.AfterFunc(ctx, func() {
		report(fmt.Errorf("timed out after %v seconds (takeover_timeout)", spec.TakeoverTimeout.Seconds()))
	})
	a.goAsync(func() {
		defer close(check.done)
		defer a.recoverPanic(check, func() { report(errPanicked) })
		var output []byte
		cmd, err := a.buildAuxiliaryCommand(ctx, spec, folders, spec.TakeoverCheck, lastOwner.variables()...)
		if err == nil {
			cmd.Record = &record
			cmd.Discard = [3]bool{}
			output, err = Output(ctx, a.cfg.Spawner, cmd)
		}
		if ctx.Err() == nil && stopTimeout() {
			report(withLastLine(err, output))
		}
	})
}

// maxReasonLength limits how many characters of a check's output become part of the state of the process.
const maxReasonLength = 200

// withLastLine adds the last line of a command's output to the error about its exit status.
func withLastLine(err error, output []byte) error {
	text := strings.TrimSpace(string(output))
	if _, hasRun := errors.AsType[*StatusError](err); !hasRun || text == "" {
		return err
	}
	line := text[strings.LastIndexByte(text, '\n')+1:]
	printable := strings.Map(func(r rune) rune {
		if strconv.IsPrint(r) {
			return r
		}
		return ' '
	}, line)
	return fmt.Errorf("%w: %.*s", err, maxReasonLength, strings.TrimSpace(printable))
}

func (a *Actor) takeoverChecked(check *takeoverCheck, err error) error {
	if a.takeover != check {
		return nil
	}
	if err != nil {
		a.dropTakeoverCheck()
		return a.step(process.LeaseChecked{CheckFailure: err.Error()})
	}
	check.hasPassed = true
	return a.step(a.claimLease())
}

// dropTakeoverCheck forgets the check, and kills its command if that still runs.
func (a *Actor) dropTakeoverCheck() {
	if a.takeover != nil {
		a.takeover.cancel()
		a.takeover = nil
	}
}

// closeTakeoverCheck cancels the check and waits for its command to exit, because an upgraded daemon would not
// know about the command.
func (a *Actor) closeTakeoverCheck() {
	check := a.takeover
	if check == nil {
		return
	}
	a.dropTakeoverCheck()
	select {
	case <-check.done:
	case <-time.After(killTimeout):
	}
}
