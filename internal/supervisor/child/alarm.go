package child

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// An alarm is a timer in the kernel, for a deadline that moves hundreds of times a second and is rarely reached. A
// time.Timer would wake another thread each time that it is reset.
type alarm struct {
	file *os.File
	fd   int
}

// newAlarm returns an alarm that is not set. A goroutine calls ring each time that the alarm is due.
func newAlarm(ring func()) (*alarm, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("timerfd_create", err)
	}
	file := os.NewFile(uintptr(fd), "alarm")
	// This fails if the Go runtime cannot poll the descriptor, in which case Read would not wait.
	if err := file.SetReadDeadline(time.Time{}); err != nil {
		file.Close()
		return nil, err
	}
	go func() {
		var expirations [8]byte
		for {
			if _, err := file.Read(expirations[:]); err != nil {
				return
			}
			ring()
		}
	}()
	return &alarm{file: file, fd: fd}, nil
}

// set makes the alarm due after a delay, instead of at the time that was set before.
func (a *alarm) set(delay time.Duration) error {
	due := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(delay))}
	return os.NewSyscallError("timerfd_settime", unix.TimerfdSettime(a.fd, 0, &due, nil))
}

// close ends the goroutine of the alarm. It does nothing for a nil alarm.
func (a *alarm) close() {
	if a != nil {
		a.file.Close()
	}
}
