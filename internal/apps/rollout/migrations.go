package rollout

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// This file tracks the prepare_once commands that may still be running. Each node keeps its own record of them, apart
// from the roll-outs, so the record outlives a Master and a later roll-out, and no two clocks are compared.

const (
	// MigrationGrace is the time between SIGTERM and SIGKILL for a migration that is cut short.
	MigrationGrace = 30 * time.Second
	// assumedMigrationTimeout is the default of prepare_timeout. It applies if a stored roll-out lacks the value.
	assumedMigrationTimeout = 10 * time.Minute
)

// A Migration is a prepare_once command whose end this node has not seen.
type Migration struct {
	Subject Subject `json:"subject"`
	Rollout ID      `json:"rollout"`
	// Number is the number of the version, and Node is the node that runs the command.
	Number int    `json:"number"`
	Node   string `json:"node"`
	// Limit is the longest time that the command can run after Since. Since uses the recording node's clock.
	Since time.Time     `json:"since"`
	Limit time.Duration `json:"limit"`
}

// OpenMigrations returns the migrations that may be running at the given time. The Limit of each is its remaining time.
func (s Saved) OpenMigrations(now time.Time) (open []Migration) {
	for _, m := range s.Migrations {
		m.Limit -= max(0, now.Sub(m.Since))
		m.Since = now
		if m.Limit > 0 {
			open = append(open, m)
		}
	}
	return open
}

// mayMigrate reports whether the phase Migrating may run a command.
func (o *Request) mayMigrate() bool { return o.Subject.Kind() != Set || o.Migrator != "" }

// DescribeMigrations returns a line for each prepare_once command of a set, for its plan and its progress.
func (o *Request) DescribeMigrations() (lines []string) {
	for _, program := range o.Migrations {
		lines = append(lines, "prepare_once of "+program.String()+" runs on "+o.Migrator+" before any process changes")
	}
	return lines
}

// migrationLog is a node's record of migrations.
type migrationLog struct {
	now  time.Time
	open []Migration
	// witnessed holds the latest roll-out that each peer has shown in the phase Migrating.
	witnessed map[witness]ID
}

type witness struct {
	node    string
	subject Subject
}

// add records the migration of a roll-out, and reports whether it is new.
func (l *migrationLog) add(r *Rollout) bool {
	isKnown := slices.ContainsFunc(l.open, func(m Migration) bool { return m.Subject == r.Subject && m.Rollout == r.ID })
	if isKnown || !r.mayMigrate() {
		return false
	}
	l.open = append(l.open, Migration{
		Subject: r.Subject,
		Rollout: r.ID,
		Number:  r.To.Number,
		Node:    r.migrator(),
		Since:   l.now,
		Limit:   cmp.Or(r.MigrationTimeout, assumedMigrationTimeout) + MigrationGrace,
	})
	return true
}

func (l *migrationLog) isWitness(node string, r *Rollout) bool {
	return l.witnessed[witness{node: node, subject: r.Subject}] == r.ID
}

// SetTime sets the current time. Call it before each event, because the core reads no clock.
func (c *Core) SetTime(now time.Time) {
	c.now = now
	c.migrations.now = now
	for i, m := range c.migrations.open {
		if m.Since.IsZero() || m.Since.After(now) { // The record is from the start, or the clock was set back.
			c.migrations.open[i].Since = now
		}
	}
}

// recordMigration records the migration of a roll-out that this node has just stored.
func (c *Core) recordMigration(r *Rollout) {
	if r.Phase != Migrating {
		return
	}
	c.migrations.add(r)
	if c.lacksWitnesses(r) {
		c.notifyAll()
	}
}

// recordWitness notes that a peer has recorded a migration, if its copy of the roll-out shows that.
func (c *Core) recordWitness(node string, theirs Rollout) {
	if mine := c.rollouts[theirs.Subject]; mine != nil && mine.ID == theirs.ID && theirs.Phase == Migrating {
		c.migrations.witnessed[witness{node: node, subject: theirs.Subject}] = theirs.ID
	}
}

// lacksWitnesses reports whether this node must delay its migration until half of the roll-out's nodes have recorded
// it. If this node is cut off later, every majority then knows of the migration.
func (c *Core) lacksWitnesses(r *Rollout) bool {
	if r.Phase != Migrating || r.MigrationTimeout == 0 || r.migrator() != c.cfg.Self {
		return false
	}
	witnesses := 0
	for _, node := range r.Nodes {
		if node == c.cfg.Self || c.migrations.isWitness(node, r) {
			witnesses++
		}
	}
	return 2*witnesses < len(r.Nodes)
}

// awaitsWitness reports whether a reply from a node could let this node begin a migration.
func (c *Core) awaitsWitness(node string) bool {
	for _, r := range c.rollouts {
		if c.lacksWitnesses(r) && !c.foreign[node] && !c.migrations.isWitness(node, r) {
			return true
		}
	}
	return false
}

// suspectMigration records a migration that has not begun on this side of a partition, if the lost nodes are enough to
// begin it on theirs.
func (c *Core) suspectMigration(r *Rollout) {
	if r.Phase != Preparing || r.MigrationTimeout == 0 || c.isUp(r.migrator()) || 2*len(c.downNodes(r)) < len(r.Nodes) {
		return
	}
	isNew := c.migrations.add(r)
	c.out.Save = c.out.Save || isNew
}

// forgetEndedMigrations drops the migrations that cannot be running any more, and the witnesses of ended roll-outs.
func (c *Core) forgetEndedMigrations() {
	maps.DeleteFunc(c.migrations.witnessed, func(w witness, _ ID) bool {
		return c.rollouts[w.subject] == nil || c.rollouts[w.subject].Phase.Ended()
	})
	before := len(c.migrations.open)
	c.migrations.open = slices.DeleteFunc(c.migrations.open, c.hasMigrationEnded)
	c.out.Save = c.out.Save || len(c.migrations.open) < before
}

func (c *Core) hasMigrationEnded(m Migration) bool {
	mine := c.rollouts[m.Subject]
	if mine == nil || c.migrations.now.Sub(m.Since) >= m.Limit || mine.ID == m.Rollout && mine.StartedNodes > 0 {
		return true
	}
	report, isInformed := c.reportOf(c.cfg.Self, m.Subject), true
	if m.Node != c.cfg.Self {
		update := c.updates[m.Node]
		report = update.Reports[m.Subject]
		isInformed = slices.ContainsFunc(update.Rollouts, func(theirs Rollout) bool {
			return theirs.Subject == m.Subject && theirs.compare(mine) >= 0
		})
	}
	if report.Rollout == m.Rollout && report.Phase >= Migrating {
		return true
	}
	// A node has no report while it migrates, and it begins no migration that it knows to be obsolete.
	isIdle := report.Phase != 0
	isObsolete := mine.ID != m.Rollout || mine.Phase > Migrating
	return isIdle && isObsolete && isInformed
}
