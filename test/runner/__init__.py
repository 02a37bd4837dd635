"""The implementation of test/run: jobs finds the tests, execute runs them, and main prints the results."""
