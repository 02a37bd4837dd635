// Package schedule parses cron expressions and intervals, and computes when they are due. It has no goroutines
// or timers. Start reading at [Parse] and [Schedule.Next].
package schedule
