package ctl

import (
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/rolloutview"
)

// A rolloutDisplay presents the progress of one roll-out.
type rolloutDisplay interface {
	// update receives a state of the roll-out, and its new progress lines. isLast is true for the final call.
	update(r ops.Rollout, lines []string, isLast bool)
	// showStatus displays temporary text while the client waits for the daemon; see console.Screen.ShowStatus.
	showStatus() (hide func())
}

func (c *control) newRolloutDisplay(began time.Time) rolloutDisplay {
	screen := console.ScreenOf(c.out)
	if screen == nil {
		return scriptDisplay{control: c}
	}
	view := rolloutview.View{CanRedraw: screen.CanRedraw, HasColours: screen.HasColours}
	return &terminalDisplay{control: c, screen: screen, view: view, began: began}
}

// scriptDisplay prints the daemon's progress lines unchanged.
type scriptDisplay struct{ *control }

func (d scriptDisplay) update(_ ops.Rollout, lines []string, _ bool) {
	for _, line := range lines {
		d.printLines(line)
	}
}

func (scriptDisplay) showStatus() (hide func()) { return func() {} }

// terminalDisplay shows a live table of the nodes below the warnings and the output of commands.
type terminalDisplay struct {
	*control
	screen *console.Screen
	view   rolloutview.View
	began  time.Time
}

func (d *terminalDisplay) update(r ops.Rollout, lines []string, isLast bool) {
	progress := rolloutview.Progress{Phase: r.Phase, NewLines: lines, Notes: r.Notes}
	for _, node := range r.Progress {
		progress.Nodes = append(progress.Nodes, rolloutview.Node{Name: node.Node, State: node.State})
	}
	texts := d.view.Update(progress)
	for i, text := range texts {
		// The last text is the result. If a later roll-out has replaced this one, the nodes' final states are unknown.
		if isLast && i == len(texts)-1 && len(progress.Nodes) > 0 {
			columns, rows := d.screen.Size()
			// Half of the screen is left for the warnings and the cause of a failure.
			for _, line := range d.view.Summary(columns, rows/2) {
				d.printf("%s", line)
			}
		}
		d.printLines(text)
	}
}

func (d *terminalDisplay) showStatus() (hide func()) {
	return d.screen.ShowStatus(func(columns, rows int) []string {
		return append([]string{formatActivity(d.view.Heading(), d.began)}, d.view.Status(columns, rows-1)...)
	})
}

// blockerDisplay shows only that the command is waiting for the roll-out of another command.
type blockerDisplay struct {
	*control
	began time.Time
}

func (blockerDisplay) update(ops.Rollout, []string, bool) {}

func (d blockerDisplay) showStatus() (hide func()) {
	return d.showActivity("Waiting for another roll-out to end", d.began)
}

// showActivity displays one temporary line on a terminal; see console.Screen.ShowStatus.
func (c *control) showActivity(text string, began time.Time) (hide func()) {
	return console.ScreenOf(c.out).ShowStatus(func(int, int) []string { return []string{formatActivity(text, began)} })
}

func formatActivity(text string, began time.Time) string {
	return fmt.Sprintf("[%v] %s", time.Since(began).Truncate(time.Second), text)
}

// printDuration prints, on a terminal, how long a roll-out has taken. After a successful deploy, it adds where the
// time went. It prints nothing if another command has started the roll-out.
func (c *control) printDuration(o showOptions, times *ops.RolloutTimes) {
	if o.began.IsZero() || console.ScreenOf(c.out) == nil {
		return
	}
	elapsed := time.Since(o.began)
	rounded := max(elapsed.Round(time.Second), time.Second)
	switch {
	case c.exitStatus != exitSuccess:
		c.printf("Failed after %v", rounded)
	case o.uploadTime > 0:
		c.printf("Done in %v (%s)", rounded, describeDeployTimes(elapsed, o.uploadTime, times))
	default:
		c.printf("Done in %v", rounded)
	}
}
