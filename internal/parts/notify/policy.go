package notify

import (
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/history"
)

// A subject says which problems belong to the same incident.
type subject int

const (
	ownSubject     subject = iota // Each problem is an incident of its own.
	programSubject                // the failures of one program and its replicas
	nodeSubject                   // the reasons why one node is out of reach
	leakSubject                   // the growth of one program, and its restarts by memory_restart
	deploySubject                 // the failed deploys of one app
)

// A policy says how the problems of a check are sent. By default, an error is sent as the event "problem" once
// it has lasted for problemDelay, and a warning is advice that is not sent. An urgent problem is always sent at once.
type policy struct {
	check doctor.Check
	// instance is a prefix of the Instance of the problems.
	instance string

	subject subject
	event   string
	// isImmediate is true if the problem is sent however briefly it lasts.
	isImmediate bool
	// sendsWarnings is true if a warning has a deadline or has done harm.
	sendsWarnings bool
}

// policies has the problems whose policy is not the default.
var policies = []policy{
	{check: doctor.Fatal, subject: programSubject, event: config.NotifyFatal, isImmediate: true},
	{check: doctor.Flapping, subject: programSubject, event: config.NotifyFlapping, isImmediate: true},
	{check: doctor.Unhealthy, subject: programSubject, event: config.NotifyUnhealthy, isImmediate: true},
	{check: doctor.Exited, subject: programSubject, event: config.NotifyExited},
	{check: doctor.Degraded, subject: programSubject, event: config.NotifyDegraded},
	{check: doctor.Missing, subject: programSubject},
	{check: doctor.Missed, subject: programSubject},
	{check: doctor.Needs, subject: programSubject},
	{check: doctor.Unstable, subject: programSubject},
	{check: doctor.Conflict, event: config.NotifyConflict},
	{check: doctor.Certificate, event: config.NotifyCertificate},
	{check: doctor.Lost, subject: nodeSubject, event: config.NotifyNodeLost},
	{check: doctor.Ports, subject: nodeSubject},
	{check: doctor.Secret, subject: nodeSubject},
	{check: doctor.Options, instance: doctor.AbsentInstance, subject: nodeSubject},

	// These warnings are sent too.
	{check: doctor.Deploy, sendsWarnings: true, subject: deploySubject,
		event: config.NotifyRolloutFailed, isImmediate: true},
	{check: doctor.Leak, sendsWarnings: true, subject: leakSubject},
	{check: doctor.Disk, instance: doctor.DeviceInstance, sendsWarnings: true, isImmediate: true},
	{check: doctor.Expiry, sendsWarnings: true},
	{check: doctor.Memory, sendsWarnings: true},
	{check: doctor.Descriptors, sendsWarnings: true},
	{check: doctor.Behind, instance: doctor.DisplacedInstance, sendsWarnings: true},
	{check: doctor.Behind, instance: doctor.SetAsideInstance, sendsWarnings: true},
}

func policyFor(p doctor.Problem) policy {
	for _, rule := range policies {
		if rule.check == p.Check && strings.HasPrefix(p.Instance, rule.instance) {
			return rule
		}
	}
	return policy{}
}

// checkOfAlarm returns the check that finds the failure which a history record has announced.
func checkOfAlarm(r history.Record) doctor.Check {
	switch {
	case r.Alarm == config.NotifyRolloutFailed:
		return doctor.Deploy
	case r.Alarm == config.NotifyUnhealthy && r.Event == history.EventMemoryRestart:
		return doctor.Leak
	}
	return doctor.Check(r.Alarm)
}
