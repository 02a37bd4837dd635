package fence

import (
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/posix"
)

// Now returns CLOCK_MONOTONIC, which all processes of the host share.
func Now() time.Duration { return posix.Monotonic() }

// Alarm is a timerfd. Unlike a timer of Go, it takes an absolute time of the clock that Now reads, and it does not wake
// the process at its former time after it has been postponed.
type Alarm struct {
	fd   int
	file *os.File
}

// NewAlarm returns an alarm that is not set.
func NewAlarm() (*Alarm, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("timerfd_create", err)
	}
	return &Alarm{fd: fd, file: os.NewFile(uintptr(fd), "alarm")}, nil
}

// Set schedules the alarm for a time on the clock of Now, replacing any earlier setting. It must not be called
// after Close.
func (a *Alarm) Set(at time.Duration) {
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(max(1, at.Nanoseconds()))}
	_ = unix.TimerfdSettime(a.fd, unix.TFD_TIMER_ABSTIME, &spec, nil) // The arguments are always valid.
}

// Wait blocks until the alarm fires and returns true. It returns false after Close.
func (a *Alarm) Wait() bool {
	var expirations [8]byte
	_, err := a.file.Read(expirations[:])
	return err == nil
}

// Close releases the timer and unblocks Wait.
func (a *Alarm) Close() { a.file.Close() }
