// Package shell prepares command lines for /bin/sh, which runs them if the option shell is true. Start reading at
// [Args].
package shell
