process.env['MIN_ON_CALL'] = '1';
