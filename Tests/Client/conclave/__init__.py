"""A Conclave client for tests, written from the folder proto/ alone. Section numbers refer to proto/README.md."""
