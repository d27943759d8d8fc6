-- The table is misspelt, so this migration fails.
ALTER TABLE vists ADD page text;
