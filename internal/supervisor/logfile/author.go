package logfile

import "hash/fnv"

// An Author identifies the process and the streams from which output came, so that the lines of a shared file can be
// told apart. It holds a hash of the name, and a bit for each stream. The zero value means that both are unknown.
type Author uint64

const (
	fromStdout Author = 1 << iota
	fromStderr
	streamBits = fromStdout | fromStderr
	// severalAuthors stands for the output of more than one process.
	severalAuthors = ^Author(0)
)

// AuthorOf returns the Author for a namespec and a stream, which is "stdout" or "stderr". The result is stored, so it
// must never change.
func AuthorOf(name, stream string) Author {
	hash := fnv.New64a()
	hash.Write([]byte(name))
	process := Author(hash.Sum64()).Process()
	if stream == "stderr" {
		return process | fromStderr
	}
	return process | fromStdout
}

// Process returns a value that is the same for both streams of a process.
func (a Author) Process() Author { return a &^ streamBits }

// IsSeveral reports whether the output came from more than one process.
func (a Author) IsSeveral() bool { return a == severalAuthors }

// Stream returns "stdout" or "stderr", or "" if the output may have come from either.
func (a Author) Stream() string {
	switch a & streamBits {
	case fromStdout:
		return "stdout"
	case fromStderr:
		return "stderr"
	}
	return ""
}

// join returns the Author of the output of a and b together.
func (a Author) join(b Author) Author {
	switch {
	case a == 0 || b == 0:
		return 0
	case a.Process() == b.Process():
		return a | b
	}
	return severalAuthors
}

// An Origin says where a chunk of output came from.
type Origin struct {
	// Index receives the marks. It is nil if the log needs none.
	Index  *LogIndex
	Author Author
	PID    int
}
