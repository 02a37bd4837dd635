package run

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/runstream"
	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// maxBufferedOutput is the default of fs.pipe-max-size, and thus the most output that an ended command leaves unread.
const maxBufferedOutput = 1 << 20

// stdio holds both ends of a command's standard streams, indexed by child.Stream. A terminal fills several entries.
type stdio struct {
	child [3]*os.File
	// daemon has no entry for stderr if that is the terminal.
	daemon     [3]*os.File
	isTerminal bool
}

// openStdio opens a pseudoterminal if the client has a terminal, and pipes for the other streams.
func openStdio(terminal *runstream.Terminal, uid int) (*stdio, error) {
	s := &stdio{isTerminal: terminal != nil}
	if s.isTerminal {
		master, slave, err := openTerminal()
		if err != nil {
			return nil, fmt.Errorf("cannot open a terminal: %w. Mount /dev/pts on the node, or redirect stdin", err)
		}
		s.daemon = [3]*os.File{child.Stdin: master, child.Stdout: master}
		s.child = [3]*os.File{child.Stdin: slave, child.Stdout: slave}
		if terminal.HasStderr {
			s.child[child.Stderr] = slave
		}
		s.resize(terminal.Size)
	}
	for stream := child.Stdin; stream <= child.Stderr; stream++ {
		var err error
		switch {
		case s.child[stream] != nil:
		case stream == child.Stdin:
			s.child[stream], s.daemon[stream], err = os.Pipe()
		default:
			s.daemon[stream], s.child[stream], err = os.Pipe()
		}
		if err != nil {
			closeFiles(s.child)
			closeFiles(s.daemon)
			return nil, err
		}
		// The command needs this only to reopen a stream by a name such as /dev/stdout, so a failure is tolerable.
		_ = s.child[stream].Chown(uid, -1)
	}
	return s, nil
}

func openTerminal() (master, slave *os.File, err error) {
	master, err = os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		return nil, nil, err
	}
	var number uint32
	err = posix.WithDescriptor(master, func(fd int) (err error) {
		number, err = unix.IoctlGetUint32(fd, unix.TIOCGPTN)
		if err != nil {
			return err
		}
		// Without IUTF8, the erase key would remove only the last byte of a character.
		if mode, err := unix.IoctlGetTermios(fd, unix.TCGETS); err == nil {
			mode.Iflag |= unix.IUTF8
			_ = unix.IoctlSetTermios(fd, unix.TCSETS, mode)
		}
		return unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)
	})
	if err == nil {
		slave, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	}
	if err != nil {
		master.Close()
		return nil, nil, err
	}
	return master, slave, nil
}

// resize sets the window size. It has no effect on pipes or after the end of the command.
func (s *stdio) resize(size runstream.Size) {
	_ = posix.WithDescriptor(s.daemon[child.Stdout], func(fd int) error {
		return unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: size.Rows, Col: size.Columns})
	})
}

// stopWaiting makes readOutput return once it has read the buffered output. The end of the file may never come, because
// the command can have passed its streams to a process outside its tree.
func (s *stdio) stopWaiting() {
	for _, file := range s.daemon {
		_ = file.SetDeadline(time.Now()) // The call fails only for a nil or closed file.
	}
}

// readOutput passes the output in file to send, which must not retain the data.
func readOutput(file *os.File, send func([]byte)) {
	buffer := make([]byte, runstream.ChunkSize)
	for {
		n, err := file.Read(buffer)
		if err != nil {
			break
		}
		send(buffer[:n])
	}
	// After stopWaiting, Read fails even if there is data.
	for total := 0; total < maxBufferedOutput; {
		var n int
		err := posix.WithDescriptor(file, func(fd int) (err error) {
			n, err = unix.Read(fd, buffer)
			return err
		})
		if err != nil || n == 0 {
			return
		}
		send(buffer[:n])
		total += n
	}
}

// closeFiles closes files, which may be nil or closed already.
func closeFiles(files [3]*os.File) {
	for _, file := range files {
		file.Close()
	}
}
