CREATE TABLE IF NOT EXISTS visits (id serial, client text);
