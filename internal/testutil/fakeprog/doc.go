// Package fakeprog turns a test binary into the programs that its tests supervise.
//
// A test package calls Dispatch first in its TestMain. After that, the command
//
//	TESTBINARY play ROLE ARGUMENT...
//
// plays one of the roles in this package's table instead of running tests.
package fakeprog
