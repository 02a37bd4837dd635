package process

import (
	"fmt"
	"strconv"
	"time"
)

// supervisorTimeLayout is the time format of Supervisor's status output.
const supervisorTimeLayout = "Jan 02 03:04 PM"

// Description returns the description shown by getProcessInfo and supervisorctl status: "pid 12, uptime
// 0:00:05", the reason for a failed start, or the time of the last stop or next run in the time zone loc. Like
// Supervisor, it counts whole wall-clock seconds, so that the uptime agrees with the fields "start" and "now".
func (i *Info) Description(now time.Time, loc *time.Location) string {
	switch i.State {
	case Running:
		b := strconv.AppendInt([]byte("pid "), int64(i.PID), 10)
		b = appendUptime(append(b, ", uptime "...), max(0, now.Unix()-i.Start.Unix()))
		if i.Runs > 0 {
			b = fmt.Appendf(b, ", %d runs", i.Runs)
		}
		return string(b)
	case Starting:
		if i.Waiting != "" {
			return "waiting for " + i.Waiting
		}
	case Stopping:
		if i.Left {
			return "left by a daemon that was killed"
		}
	case Fatal, Backoff:
		reason := i.SpawnErr
		if reason == "" {
			reason = fmt.Sprintf(`unknown error (try "tail %s")`, i.Name)
		}
		if i.State == Fatal && !i.NextRun.IsZero() {
			reason += ", " + i.nextRun(loc)
		}
		return reason
	case Stopped, Exited:
		if !i.NextRun.IsZero() {
			return i.nextRun(loc)
		}
		if i.Start.IsZero() {
			return "Not started"
		}
		return i.Stop.In(loc).Format(supervisorTimeLayout)
	}
	return ""
}

func (i *Info) nextRun(loc *time.Location) string {
	text := "next run " + i.NextRun.In(loc).Format(supervisorTimeLayout)
	if i.RunsOn != "" {
		text += " on " + i.RunsOn
	}
	return text
}

// appendUptime writes seconds as Python writes a timedelta: "0:00:05", "1 day, 0:00:05", "12 days, 10:00:00".
func appendUptime(b []byte, sec int64) []byte {
	days, sec := sec/86400, sec%86400
	switch days {
	case 0:
	case 1:
		b = append(b, "1 day, "...)
	default:
		b = append(strconv.AppendInt(b, days, 10), " days, "...)
	}
	b = strconv.AppendInt(b, sec/3600, 10)
	for _, n := range []int64{sec / 60 % 60, sec % 60} {
		b = append(b, ':', byte('0'+n/10), byte('0'+n%10))
	}
	return b
}
