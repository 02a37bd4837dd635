package cluster

import (
	"slices"
	"time"
)

// A node carries the orders of another one out one after the other. If it got hundreds at once, the last ones would be given up before their turn. So it
// gets a few at a time, and the next one when it has told of the process of a former one. The others wait without a deadline, and end with their job.

const (
	// maxTurns is how many orders of this node another one has to carry out at a time.
	maxTurns = 32
	// orderTurn is how long an order may take until the next one has its turn.
	orderTurn = time.Second
)

// takeTurn sets the deadline of a command that is about to be ordered of a node. It returns false if the command has to wait for its turn.
func (c *Core) takeTurn(cmd *command, n *node) bool {
	cmd.waiting = true
	cmd.deadline = noDeadline
	ahead := c.ahead(n)
	if ahead >= maxTurns {
		return false
	}
	cmd.waiting, cmd.deadline = false, c.now.Add(orderMargin+time.Duration(ahead)*orderTurn)
	return true
}

// ahead counts the orders of which a node has yet to tell something.
func (c *Core) ahead(n *node) (count int) {
	c.starter.eachCurrent(func(cmd *command) {
		if cmd.node == n && !cmd.waiting && !cmd.begun {
			count++
		}
	})
	c.stopper.eachCurrent(func(cmd *command) {
		if cmd.node == n && !cmd.waiting && !cmd.held && cmd.proc.infos[n].State.IsRunning() {
			count++
		}
	})
	return count
}

// giveTurns goes on with the commands that wait, as far as their nodes have turns left. A start is placed anew, as things may have changed.
func (c *Core) giveTurns() {
	left := map[*node]int{}
	var full *node // has no turn left; its commands are skipped without a look at the map
	next := func(cmd *command) bool {
		if !cmd.waiting || full != nil && cmd.node == full {
			return false
		}
		if _, known := left[cmd.node]; !known {
			left[cmd.node] = maxTurns - c.ahead(cmd.node)
		}
		left[cmd.node]--
		if left[cmd.node] < 0 {
			full = cmd.node
		}
		return left[cmd.node] >= 0
	}
	c.starter.resume(next, func(j *job, group []*command) {
		for _, cmd := range group {
			if !j.together() {
				cmd.node = nil
			}
		}
		c.startGroup(j, group)
	})
	c.stopper.resume(next, c.stopGroup)
}

// resume begins again with some of the current commands.
func (s *sequencer) resume(next func(*command) bool, begin func(*job, []*command)) {
	for _, j := range s.current {
		var group []*command
		j.current = slices.DeleteFunc(j.current, func(cmd *command) bool {
			if next(cmd) {
				group = append(group, cmd)
				return true
			}
			return false
		})
		begin(j, group)
	}
}
