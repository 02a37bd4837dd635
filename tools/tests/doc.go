// Command tests runs "go test" in the module in the parent folder.
//
//	tests [-save-skipped FILE] [-only FILE] [-- flags and packages of go test]
//
// It prints the result of each package and the output of failed tests. Then it lists the skipped tests, each
// with the command that runs it, because go test mentions them only with -v. The last line counts the tests.
//
// The reason that a test passes to t.Skip determines that command:
//
//	needs root                                          the test is run with sudo
//	needs promtool: sudo apt-get install prometheus     the test is run after this command
//	for make test-system                                this command runs the test
//
// Any other reason is taken to be a limitation of this machine, and is printed unchanged.
package main
