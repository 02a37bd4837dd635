"""The implementation of test/run: jobs finds the tests, schedule orders them, execute runs them, and main reports."""
