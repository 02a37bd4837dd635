// Package planttest is mutation testing for the simulations. It removes one bug fix from the product's code for
// a single build, runs a simulation with that build, and expects the violation that the bug causes. The files
// of the repository are not changed.
//
// Each simulation has a table of bugs in its planted_test.go. To add a row:
//
//  1. Copy the fix from the code into Fix, with enough context to make it unique. Put the code without the fix
//     into Without.
//  2. Leave Violation empty, and run the row with the command below.
//  3. The test fails and prints the violation and the seed. Put the distinctive part of the violation into
//     Violation. Set Seeds if the bug needs more runs than the default.
//  4. If the simulation has a TestRegressions, remove the fix by hand and run that seed. Save the story that it prints
//     in testdata/stories, and put its name into Story. The row then survives changes of the generator.
//
// This command runs one row:
//
//	PLANTED=1 go test -run 'TestPlanted/part_of_the_fault' -v ./internal/supervisor/nodetest
//
// A row fails if a change of the code alters the text of its fix. Copy the fix again, or remove the row if the
// fix is gone.
package planttest
