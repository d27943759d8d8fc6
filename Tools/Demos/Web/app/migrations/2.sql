ALTER TABLE visits ADD IF NOT EXISTS at timestamptz DEFAULT now();
