package fence

import (
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Each renewal reads the clock and sets an alarm on all nodes. None of these calls can block, so Go's scheduler is not told: that would wake another thread.

// Now returns CLOCK_MONOTONIC, which all processes of the host share.
func Now() time.Duration {
	var now unix.Timespec
	_, _, _ = unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_MONOTONIC, uintptr(unsafe.Pointer(&now)), 0) // this clock is always there
	return time.Duration(now.Nano())
}

// Alarm is a timer of the kernel. One of Go that is put off still wakes two threads at its former time.
type Alarm struct {
	fd   uintptr
	file *os.File
}

// NewAlarm returns an alarm that is not set.
func NewAlarm() (*Alarm, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("timerfd_create", err)
	}
	return &Alarm{uintptr(fd), os.NewFile(uintptr(fd), "alarm")}, nil
}

// Set replaces the time of the alarm with one of Now. It must not be called after Close.
func (a *Alarm) Set(at time.Duration) {
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(max(1, at.Nanoseconds()))}
	_, _, _ = unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, a.fd, unix.TFD_TIMER_ABSTIME, uintptr(unsafe.Pointer(&spec)), 0, 0, 0) // the arguments are valid
}

// Wait returns true when the time has come, and false after Close.
func (a *Alarm) Wait() bool {
	raw, err := a.file.SyscallConn()
	return err == nil && raw.Read(func(fd uintptr) bool {
		var count uint64
		_, _, errno := unix.RawSyscall(unix.SYS_READ, fd, uintptr(unsafe.Pointer(&count)), unsafe.Sizeof(count))
		return errno != unix.EAGAIN
	}) == nil
}

// Close ends Wait.
func (a *Alarm) Close() { a.file.Close() }
